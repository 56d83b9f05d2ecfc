/**
 * Returns the slope of the least-squares line, and twice its standard error (NIST/SEMATECH e-Handbook of Statistical
 * Methods, section 4.4.3.1). The error is too small if neighbouring points are correlated. It needs three points.
 */
export function slopeOf(points: readonly (readonly [x: number, y: number])[]): { slope: number; error: number } {
  const sum = (of: (x: number, y: number) => number) => points.reduce((all, [x, y]) => all + of(x, y), 0);
  const [meanX, meanY] = [sum((x) => x) / points.length, sum((_, y) => y) / points.length];
  const spread = sum((x) => (x - meanX) ** 2);
  const slope = sum((x, y) => (x - meanX) * (y - meanY)) / spread;
  const rest = sum((x, y) => (y - meanY - slope * (x - meanX)) ** 2);
  return { slope, error: 2 * Math.sqrt(rest / (points.length - 2) / spread) };
}
