/** Returns a text as one word of a PowerShell command. PowerShell also takes typographic quotes for quotes. */
export function powerShellWord(text: string): string {
  return /^[A-Za-z][\w.:\\-]*$/.test(text) ? text : `'${text.replace(/['\u2018-\u201b]/g, "$&$&")}'`;
}
