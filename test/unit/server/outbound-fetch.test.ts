import { expect, onTestFinished, test } from "vitest";
import { createOutboundFetch } from "@/lib/server/outbound-fetch";
import { startWebhookReceiver } from "../../support/servers/webhook-receiver";

test.each(["socks5://ann:S3CRET@HOST", "http://ann:S3CRET%ff@HOST", `http://\${UNSET}:S3CRET@HOST`, '"http://HOST'])(
  "the proxy %s fails only the requests that would use it",
  async (template) => {
    const receiver = await startWebhookReceiver();
    onTestFinished(() => receiver.close());
    const { host, hostname } = new URL(receiver.url);
    const proxy = template.replace("HOST", host);
    const secureUrl = receiver.url.replace("http", "https");
    const request = { method: "POST", body: "{}" };
    const none = { httpProxy: null, httpsProxy: null, noProxy: null };

    const forBoth = createOutboundFetch({ ...none, httpProxy: proxy });
    for (const url of [receiver.url, receiver.url, secureUrl])
      await expect(forBoth(url, request)).rejects.toThrow(/^HTTP_PROXY must be a URL(?!.*S3CRET)/);
    const forHttps = createOutboundFetch({ ...none, httpsProxy: proxy });
    await expect(forHttps(secureUrl, request)).rejects.toThrow(/^HTTPS_PROXY must be a URL/);
    expect(receiver.received).toEqual([]);

    await forHttps(receiver.url, request);
    await createOutboundFetch({ httpProxy: proxy, httpsProxy: proxy, noProxy: hostname })(receiver.url, request);
    expect(receiver.received).toHaveLength(2);
  },
);
