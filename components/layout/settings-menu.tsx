import { Check, type LucideIcon, Monitor, Moon, SlidersHorizontal, Sun } from "lucide-react";
import { useTheme } from "next-themes";
import { DropdownMenu } from "radix-ui";
import { announcementChoice, useIsMuted, useZone, type Zone, zoneChoice, zoneName } from "@/lib/web";
import { useZoneName } from "../ui/clock-time";
import { MENU_ITEM, MenuContent, MenuLabel, MenuSeparator } from "../ui/menu";

const THEMES: readonly { readonly name: string; readonly label: string; readonly icon: LucideIcon }[] = [
  { name: "system", label: "System", icon: Monitor },
  { name: "light", label: "Light", icon: Sun },
  { name: "dark", label: "Dark", icon: Moon },
];

/** Theme, time zone and announcements. They are stored in this browser. */
export function SettingsMenu() {
  const zone = useZoneName();
  return (
    <DropdownMenu.Root modal={false}>
      <DropdownMenu.Trigger
        aria-label={`Settings: theme, time zone ${zone}, announcements`}
        title="Settings"
        className="flex h-8 min-w-8 items-center justify-center gap-x-1.5 whitespace-nowrap rounded-lg text-[10px] leading-3 max-xl:flex-col xl:px-1.5 xl:text-[12px] text-mute hover:bg-hover hover:text-ink"
      >
        <SlidersHorizontal aria-hidden className="size-4" />
        {zone}
      </DropdownMenu.Trigger>
      <MenuContent className="w-60">
        <Themes />
        <MenuSeparator />
        <Zones />
        <MenuSeparator />
        <Announcements />
      </MenuContent>
    </DropdownMenu.Root>
  );
}

function Themes() {
  const { theme, setTheme } = useTheme();
  return (
    <DropdownMenu.RadioGroup aria-label="Theme" value={theme ?? "system"} onValueChange={setTheme}>
      <MenuLabel>Theme</MenuLabel>
      {THEMES.map(({ name, label, icon: Icon }) => (
        <DropdownMenu.RadioItem key={name} value={name} className={MENU_ITEM}>
          <Icon aria-hidden className="size-4 text-mute" />
          {label}
          <Chosen />
        </DropdownMenu.RadioItem>
      ))}
    </DropdownMenu.RadioGroup>
  );
}

function Zones() {
  return (
    <DropdownMenu.RadioGroup
      aria-label="Time zone"
      value={useZone()}
      onValueChange={(zone) => zoneChoice.choose(zone as Zone)}
    >
      <MenuLabel>Time zone</MenuLabel>
      <DropdownMenu.RadioItem value="local" className={MENU_ITEM}>
        Local time <span className="text-mute">({zoneName("local")})</span>
        <Chosen />
      </DropdownMenu.RadioItem>
      <DropdownMenu.RadioItem value="utc" className={MENU_ITEM}>
        UTC
        <Chosen />
      </DropdownMenu.RadioItem>
    </DropdownMenu.RadioGroup>
  );
}

function Announcements() {
  const isMuted = useIsMuted();
  return (
    <>
      <MenuLabel>Screen reader</MenuLabel>
      <DropdownMenu.CheckboxItem
        checked={!isMuted}
        onCheckedChange={(isOn) => announcementChoice.choose(isOn ? "on" : "muted")}
        className={MENU_ITEM}
      >
        Announce status changes
        <Chosen />
      </DropdownMenu.CheckboxItem>
    </>
  );
}

function Chosen() {
  return (
    <DropdownMenu.ItemIndicator className="ml-auto">
      <Check aria-hidden className="size-4" />
    </DropdownMenu.ItemIndicator>
  );
}
