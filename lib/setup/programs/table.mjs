// @ts-check
// Every program that is not an npm package: how to recognize it, and which packages contain it.

/**
 * @typedef {object} Source
 * @property {"apt" | "conda" | "playwright"} kind
 * @property {readonly string[]} packages
 * @property {RegExp} [language] matches the packages of an interpreter and its libraries. They find each other by relative
 *   paths, so apt downloads them even if the system has some of them
 */

/**
 * @typedef {"dnf" | "pacman" | "apk" | "brew"} Installer
 */

/**
 * @typedef {object} Program
 * @property {string} label
 * @property {readonly string[]} commands alternative file names, best first
 * @property {readonly string[]} [companions] other commands in the same folder
 * @property {readonly string[]} [folders] where packages put it outside the PATH; `*` is any folder, `~` the home folder
 * @property {string} [variable] environment variable that names it instead
 * @property {readonly string[]} [check] arguments with which a usable one exits with 0; `--version` by default
 * @property {string} [minimum] oldest accepted `major.minor` in the output of `check`. Omitted where `check` itself tests what is needed
 * @property {RegExp} [unsuitable] matches the output of `check` for a build that must not be chosen
 * @property {readonly Source[]} sources tried in order, until one provides a usable program
 * @property {Readonly<Partial<Record<Installer, string>>>} [install] packages for the user to install if no source works
 * @property {string} [hint] another way to get it
 * @property {string} [prelude] shell code that points a download to its own files, which are in `$root`
 * @property {string} [fixedPath] absolute path in the program that no option changes. In a download it is made relative to the working folder
 * @property {Readonly<Record<string, string>>} [files] written to `$root`
 */

/** @type {(...packages: string[]) => Source} */
const apt = (...packages) => ({ kind: "apt", packages });
/** @type {(...packages: string[]) => Source} */
const conda = (...packages) => ({ kind: "conda", packages });
/** @type {(language: RegExp) => typeof apt} */
const aptFor =
  (language) =>
  (...packages) => ({ ...apt(...packages), language });
const [php, python, ruby] = [aptFor(/^php/), aptFor(/^(lib)?python3/), aptFor(/^(lib)?ruby|^rake$/)];

const REDIS_FROM_APT = apt("redis-server", "redis-tools");
const REDIS_FROM_CONDA = conda("redis-server");
/** Fedora and Arch have replaced Redis with Valkey. */
const INSTALL_REDIS = { dnf: "valkey valkey-compat-redis", pacman: "valkey", apk: "redis", brew: "redis" };

const MAC_BROWSERS = ["Chromium", "Google Chrome", "Microsoft Edge"];
/** Where the browser is within Playwright's download folder, on Linux and macOS. */
export const PLAYWRIGHT_FOLDERS = ["/*/*", "/*/*/Google Chrome for Testing.app/Contents/MacOS"];

const FONTS = `<fontconfig>
  <include ignore_missing="yes">/etc/fonts/fonts.conf</include>
  <dir prefix="relative">usr/share/fonts</dir>
  <cachedir prefix="xdg">fontconfig</cachedir>
  <alias><family>sans-serif</family><default><family>Liberation Sans</family></default></alias>
  <alias><family>monospace</family><default><family>Liberation Mono</family></default></alias>
</fontconfig>`;

/** Each extension is put before the previous one, so those that others need come last. `-n` ignores the system's php.ini. */
const PHP_PRELUDE = `for name in redis igbinary mbstring iconv ctype tokenizer posix; do
  for file in "$root"/usr/lib/php/*/$name.so; do [ -f "$file" ] && set -- -d "extension=$file" "$@"; done
done
set -- -n -d "include_path=.:$root/usr/share/php" "$@"`;

const PHP_CHECK = `new Redis();
foreach (["Illuminate", "Symfony/Component/Cache", "Symfony/Component/Lock"] as $name) require "$name/autoload.php";`;

const PYTHON_PRELUDE = 'export PYTHONPATH="$root/usr/lib/python3/dist-packages"';

/** The last, empty entry of GEM_PATH stands for the system's gems. */
const RUBY_PRELUDE = `for folder in "$root"/usr/lib/ruby/[0-9v]* "$root"/usr/lib/*/ruby/[0-9]* "$root"/usr/lib/*/ruby/vendor_ruby/*; do
  export RUBYLIB="$folder\${RUBYLIB:+:$RUBYLIB}"
done
for folder in "$root"/usr/share/rubygems-integration/* "$root"/usr/lib/ruby/gems/*; do export GEM_PATH="$folder:$GEM_PATH"; done`;

/** @satisfies {Record<string, Program>} */
const TABLE = {
  redis: {
    label: "Redis",
    commands: ["redis-server", "valkey-server"],
    companions: ["redis-cli"],
    minimum: "6.0",
    sources: [REDIS_FROM_APT, apt("valkey-server", "valkey-tools"), REDIS_FROM_CONDA],
    install: INSTALL_REDIS,
  },
  // The tests call both commands by name, so Valkey or a server alone is not enough for them.
  "redis-cli": {
    label: "redis-cli",
    commands: ["redis-cli"],
    companions: ["redis-server"],
    minimum: "6.0",
    sources: [REDIS_FROM_APT, REDIS_FROM_CONDA],
    install: INSTALL_REDIS,
  },
  // The console runs on 6.0, but the tests prepare their servers with later commands and ACL rules.
  "redis-7": {
    label: "Redis for the tests",
    commands: ["redis-server"],
    companions: ["redis-cli"],
    minimum: "7.0",
    sources: [REDIS_FROM_APT, conda("redis-server=7")],
    install: INSTALL_REDIS,
  },
  postgres: {
    label: "PostgreSQL",
    commands: ["postgres"],
    companions: ["initdb", "psql"],
    folders: ["/usr/lib/postgresql/*/bin", "/opt/homebrew/opt/postgresql@17/bin", "/usr/local/opt/postgresql@17/bin"],
    minimum: "14.0",
    sources: [apt("postgresql"), conda("postgresql")],
    install: { dnf: "postgresql-server", pacman: "postgresql", apk: "postgresql", brew: "postgresql@17" },
  },
  openssl: {
    label: "OpenSSL",
    commands: ["openssl"],
    check: ["version"],
    sources: [apt("openssl"), conda("openssl")],
    install: { dnf: "openssl", pacman: "openssl", apk: "openssl", brew: "openssl" },
    prelude: '[ -f "$root/etc/ssl/openssl.cnf" ] && export OPENSSL_CONF="$root/etc/ssl/openssl.cnf"',
  },
  curl: { label: "curl", commands: ["curl"], sources: [apt("curl"), conda("curl")], install: { brew: "curl" } },
  jq: { label: "jq", commands: ["jq"], sources: [apt("jq"), conda("jq")], install: { brew: "jq" } },
  nginx: {
    label: "nginx",
    commands: ["nginx"],
    folders: ["/usr/sbin"],
    check: ["-v"],
    minimum: "1.18",
    sources: [apt("nginx"), conda("nginx")],
    install: { brew: "nginx" },
  },
  apache: {
    label: "Apache",
    commands: ["apache2"],
    folders: ["/usr/sbin"],
    check: ["-v"],
    minimum: "2.4",
    sources: [apt("apache2-bin")],
    prelude: 'export APACHE_MODULES="$root/usr/lib/apache2/modules"',
  },
  chromium: {
    label: "Chromium",
    commands: [
      ...["chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome"],
      ...["microsoft-edge", "microsoft-edge-stable", "msedge", "Google Chrome for Testing", ...MAC_BROWSERS],
    ],
    folders: [
      "/usr/lib/chromium",
      "/opt/google/chrome",
      "/opt/microsoft/msedge",
      ...["", "~"].flatMap((base) => MAC_BROWSERS.map((name) => `${base}/Applications/${name}.app/Contents/MacOS`)),
      ...["~/.cache", "~/Library/Caches"].flatMap((base) =>
        PLAYWRIGHT_FOLDERS.map((end) => `${base}/ms-playwright${end}`),
      ),
    ],
    variable: "CHROMIUM_PATH",
    minimum: "111.0",
    // A snap has its own /tmp, so it cannot share files with Playwright. Without the snap, Ubuntu's stub fails the check.
    unsuitable: /\bsnap$/m,
    sources: [apt("chromium", "chromium-common", "fonts-liberation"), { kind: "playwright", packages: ["chromium"] }],
    install: { dnf: "chromium", pacman: "chromium", apk: "chromium", brew: "--cask google-chrome" },
    hint: "Or run `npx --no-install playwright install --with-deps chromium`, or set CHROMIUM_PATH to a browser.",
    prelude: 'export FONTCONFIG_FILE="$root/fonts.conf"',
    files: { "fonts.conf": FONTS },
  },
  firefox: {
    label: "Firefox",
    commands: ["firefox-esr", "firefox"],
    folders: ["/usr/lib/firefox-esr", "/Applications/Firefox.app/Contents/MacOS"],
    minimum: "140.0",
    sources: [apt("firefox-esr", "fonts-liberation")],
    install: { dnf: "firefox", pacman: "firefox", apk: "firefox-esr", brew: "--cask firefox" },
    prelude: 'export FONTCONFIG_FILE="$root/fonts.conf"',
    files: { "fonts.conf": FONTS },
  },
  compose: {
    label: "Docker Compose",
    commands: ["docker-compose"],
    folders: ["/lib/docker/cli-plugins", "/usr/libexec/docker/cli-plugins"],
    check: ["version"],
    minimum: "2.24",
    sources: [conda("docker-compose")],
    install: { brew: "docker-compose" },
  },
  pgbouncer: {
    label: "PgBouncer",
    commands: ["pgbouncer"],
    folders: ["/usr/sbin"],
    minimum: "1.16",
    sources: [apt("pgbouncer")],
    install: { brew: "pgbouncer" },
  },
  prometheus: {
    label: "Prometheus",
    commands: ["prometheus"],
    minimum: "2.31",
    sources: [apt("prometheus")],
    install: { brew: "prometheus" },
  },
  // Debian 12 ships it only with the server.
  promtool: {
    label: "promtool",
    commands: ["promtool"],
    minimum: "2.31",
    sources: [apt("promtool"), apt("prometheus")],
    install: { brew: "prometheus" },
  },
  alertmanager: {
    label: "Alertmanager",
    commands: ["prometheus-alertmanager", "alertmanager"],
    companions: ["amtool"],
    minimum: "0.23",
    sources: [apt("prometheus-alertmanager")],
    fixedPath: "/usr/share/prometheus/alertmanager",
    prelude: 'cd "$root"',
  },
  tinyproxy: {
    label: "Tinyproxy",
    commands: ["tinyproxy"],
    check: ["-v"],
    minimum: "1.11",
    sources: [apt("tinyproxy-bin")],
    install: { brew: "tinyproxy" },
  },
  twemproxy: {
    label: "twemproxy",
    commands: ["nutcracker"],
    folders: ["/usr/sbin"],
    minimum: "0.4",
    sources: [apt("nutcracker")],
  },
  haproxy: {
    label: "HAProxy",
    commands: ["haproxy"],
    folders: ["/usr/sbin"],
    check: ["-v"],
    minimum: "2.0",
    sources: [apt("haproxy")],
    install: { brew: "haproxy" },
  },
  php: {
    label: "PHP with Laravel and Symfony",
    commands: ["php", "php.default"],
    check: ["-r", PHP_CHECK],
    sources: [php("php-cli", "php-redis", "php-laravel-framework", "php-symfony-lock", "php-symfony-cache")],
    prelude: PHP_PRELUDE,
  },
  python: {
    label: "Python with redis-py and Django",
    commands: ["python3"],
    check: ["-c", "import redis, django, django_redis"],
    sources: [python("python3-redis", "python3-django", "python3-django-redis")],
    prelude: PYTHON_PRELUDE,
  },
  "python-frameworks": {
    label: "Python with Celery, RQ and dogpile.cache",
    commands: ["python3"],
    check: ["-c", "import redis, celery, rq, dogpile.cache"],
    sources: [python("python3-redis", "python3-celery", "python3-rq", "python3-dogpile.cache")],
    prelude: PYTHON_PRELUDE,
  },
  "python-queues": {
    label: "Python with arq, huey and dogpile.cache",
    commands: ["python3"],
    check: ["-c", "import arq, huey, dogpile.cache"],
    // arq needs hiredis, which conda-forge does not build for a later Python.
    sources: [conda("python=3.14", "redis-py=5.3.0", "arq=0.26.1", "huey=2.6.0", "dogpile.cache=1.3.3")],
  },
  "python-pip": {
    label: "Python with pip",
    commands: ["python3"],
    check: ["-c", "import pip, sys; assert sys.version_info >= (3, 14)"],
    sources: [conda("python=3.14", "pip")],
  },
  "java-frameworks": {
    label: "Java Development Kit",
    commands: ["java"],
    check: ["-m", "jdk.compiler/com.sun.tools.javac.Main", "-version"],
    minimum: "25.0",
    sources: [conda("openjdk=25")],
    install: { brew: "openjdk@25" },
  },
  maven: {
    label: "Maven",
    commands: ["mvn"],
    minimum: "3.10",
    sources: [conda("maven=3.10", "openjdk=25")],
    install: { brew: "maven" },
    prelude: 'export JAVA_HOME="$root/lib/jvm"',
  },
  "go-frameworks": {
    label: "Go",
    commands: ["go"],
    check: ["version"],
    minimum: "1.27",
    sources: [conda("go-nocgo=1.27")],
    install: { brew: "go" },
  },
  sidekiq: {
    label: "Ruby with Sidekiq",
    commands: ["ruby"],
    check: ["-e", 'require "sidekiq/cli"'],
    sources: [ruby("ruby", "ruby-sidekiq")],
    prelude: RUBY_PRELUDE,
  },
};

/** @typedef {keyof typeof TABLE} ProgramName */

/** @type {Readonly<Record<ProgramName, Program>>} */
export const PROGRAMS = TABLE;

export const ALL_PROGRAMS = /** @type {readonly ProgramName[]} */ (Object.keys(TABLE));
