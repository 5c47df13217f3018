import clsx from "clsx";
import { type ComponentProps, type ReactElement, type ReactNode, useId } from "react";

type Props = {
  readonly label: ReactNode;
  readonly hint?: ReactNode;
  readonly error?: string | null;
  /** Gets the attributes that connect the control to its label, hint and error. */
  readonly children: (control: {
    readonly id: string;
    readonly "aria-describedby": string;
    readonly "aria-invalid": boolean;
  }) => ReactElement;
};

export function Field({ label, hint, error = null, children }: Props) {
  const id = useId();
  return (
    <div className="grid content-start gap-1">
      <label htmlFor={id} className="font-semibold">
        {label}
      </label>
      {children({ id, "aria-describedby": `${id}-notes`, "aria-invalid": error !== null })}
      <div id={`${id}-notes`} className="text-[13px] empty:hidden">
        {error !== null && <p className="text-bad">{error}</p>}
        {hint !== undefined && <p className="text-mute">{hint}</p>}
      </div>
    </div>
  );
}

type Control<Element extends "input" | "select"> = Omit<Props, "children"> &
  Omit<ComponentProps<Element>, "onChange"> & { readonly onChange: (value: string) => void };

export function TextField({ label, hint, error, onChange, className, ...input }: Control<"input">) {
  return (
    <Field label={label} hint={hint} error={error}>
      {(control) => (
        <input
          {...control}
          {...input}
          onChange={({ target }) => onChange(target.value)}
          className={inputLook(className)}
        />
      )}
    </Field>
  );
}

/** @param children the options */
export function SelectField({ label, hint, error, onChange, className, ...select }: Control<"select">) {
  return (
    <Field label={label} hint={hint} error={error}>
      {(control) => (
        <select
          {...control}
          {...select}
          onChange={({ target }) => onChange(target.value)}
          className={clsx("min-h-9 w-full aria-invalid:border-bad", className)}
        />
      )}
    </Field>
  );
}

/** Class names of text inputs. */
export function inputLook(className?: string): string {
  return clsx(
    "min-h-9 w-full rounded-lg border border-edge bg-panel px-3 py-1.5 text-ink aria-invalid:border-bad",
    className,
  );
}

/** The options of a select. */
export function Options({
  of,
}: {
  readonly of: readonly (readonly [value: string | number, label: string])[];
}): ReactNode {
  return of.map(([value, label]) => (
    <option key={value} value={value}>
      {label}
    </option>
  ));
}
