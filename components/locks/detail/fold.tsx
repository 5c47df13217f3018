import { ChevronRight } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Button } from "../../ui/button";

/** Unlike `details`, it renders its content only while open: long lists have a timer in each row. */
export function Fold({ label, children }: { readonly label: string; readonly children: ReactNode }): ReactNode {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <>
      <Button look="link" aria-expanded={isOpen} onClick={() => setIsOpen(!isOpen)} className="group w-fit gap-0.5!">
        {label}
        <ChevronRight aria-hidden className="size-3.5 group-aria-expanded:rotate-90" />
      </Button>
      {isOpen && children}
    </>
  );
}
