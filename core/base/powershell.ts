/** Quotes a string as one PowerShell argument. PowerShell also treats typographic quotes as quotes. */
export function powerShellWord(text: string): string {
  return /^[A-Za-z][\w.:\\-]*$/.test(text) ? text : `'${text.replace(/['\u2018-\u201b]/g, "$&$&")}'`;
}
