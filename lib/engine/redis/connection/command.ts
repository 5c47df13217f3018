/** One word of a command. */
export type Argument = string | Buffer | number;
