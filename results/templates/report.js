// Draws the charts of a report, and adds sorting, filtering and themes. Data is only ever set as text.

/**
 * @typedef {{ name: string, points: [number, number][], bounds: number[] }} Line
 * @typedef {{ ticks: string[], latency: boolean, lines: Line[], faults: [number, number][], slo: number | null, knees: [string, number][] }} Chart
 */

// The Okabe-Ito palette. Lines also differ by their dashes.
const COLOURS = ["#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#d55e00", "#888888"];
const DASHES = [[], [8, 3], [2, 3], [14, 4]];
const HEIGHT = 230;
const PRINT_WIDTH = 320;
const root = document.documentElement;

/** @type {(selector: string, parent?: Element) => HTMLElement[]} */
const all = (selector, parent = root) => Array.from(parent.querySelectorAll(selector));

/** @type {(name: string) => () => string} */
const themed = (name) => () => getComputedStyle(root).getPropertyValue(name);

/** @type {(value: number) => string} */
const number = (value) => Number(value.toPrecision(3)).toLocaleString("en");

/** @type {(us: number) => string} */
const duration = (us) => (us >= 1e6 ? `${number(us / 1e6)}s` : us >= 1e3 ? `${number(us / 1e3)}ms` : `${number(us)}µs`);

/** @type {string[]} */
const seriesNames = [];

/**
 * A series looks the same in every chart.
 * @param {string} name
 */
function appearance(name) {
  if (!seriesNames.includes(name)) seriesNames.push(name);
  const index = seriesNames.indexOf(name);
  return { colour: COLOURS[index % COLOURS.length], dash: DASHES[index % DASHES.length] };
}

/** @type {(plot: uPlot, chart: Chart) => void} */
function shadeFaults(plot, chart) {
  plot.ctx.save();
  plot.ctx.fillStyle = "#88888830";
  for (const fault of chart.faults) {
    const [from, to] = fault.map((seconds) => plot.valToPos(seconds, "x", true));
    plot.ctx.fillRect(from, plot.bbox.top, Math.max(to - from, 3), plot.bbox.height);
  }
  plot.ctx.restore();
}

/** @type {(plot: uPlot, chart: Chart) => void} */
function markCapacity(plot, { slo, knees }) {
  if (!slo) return;
  const { ctx, bbox } = plot;
  const y = plot.valToPos(slo, "y", true);
  ctx.save();
  for (const [name, rate] of knees) {
    ctx.fillStyle = appearance(name).colour;
    ctx.fillRect(plot.valToPos(rate, "x", true), y, 1.5 * devicePixelRatio, bbox.top + bbox.height - y);
  }
  ctx.fillStyle = themed("--text")();
  ctx.textAlign = "left";
  ctx.fillRect(bbox.left, y, bbox.width, devicePixelRatio);
  ctx.fillText(`SLO ${duration(slo)}`, bbox.left + 6 * devicePixelRatio, y - 9 * devicePixelRatio);
  ctx.restore();
}

/** @type {(figure: HTMLElement, width: number) => uPlot} */
function draw(figure, width) {
  /** @type {Chart} */
  const chart = JSON.parse(all("script", figure)[0].textContent ?? "");
  const { ticks, lines, latency, slo } = chart;
  const format = latency ? duration : number;
  const axis = { stroke: themed("--muted"), grid: { stroke: themed("--line"), width: 1 }, ticks: { show: false } };
  /** @type {uPlot.Axis.Grid} */
  const grid = { ...axis.grid, filter: (_, at) => at.map((y) => (!latency || Number.isInteger(Math.log10(y)) ? y : null)) };
  /** @type {uPlot.Series[]} */
  const series = lines.map(({ name, points, bounds }) => {
    const { colour, dash } = appearance(name);
    return {
      label: bounds.length ? `${name} (≥)` : name,
      stroke: colour,
      width: 2,
      dash: dash.map((length) => length * devicePixelRatio),
      points: { show: points.length < 13, fill: colour, size: 6 },
      value: (plot, y, _, at) => (y == null ? "" : (bounds.includes(plot.data[0][at ?? 0]) ? "≥" : "") + format(y)),
    };
  });
  /** @type {uPlot.Options} */
  const options = {
    width,
    height: HEIGHT,
    series: [{}, ...series],
    cursor: { y: false, drag: { x: false } },
    scales: {
      // A point over time is in the middle of its step.
      x: { time: false, range: ({ data: [x] }) => (ticks.length ? [-0.2, ticks.length - 0.8] : [0, x[0] + x[x.length - 1]]) },
      y: latency
        ? { distr: 3, range: (_plot, min, max) => uPlot.rangeLog(Math.min(min, slo ?? min) || 1, Math.max(max, slo ?? max) || 10, 10, true) }
        : { range: (_plot, _min, max) => [0, max * 1.05 || 1] },
    },
    axes: [
      ticks.length
        ? { ...axis, size: 30, incrs: [1, 2, 5, 10, 50], space: 36, values: (_, at) => at.map((x) => ticks[x] ?? "") }
        : { ...axis, size: 30, space: 70, values: (_, at) => at.map((x) => (slo ? `${number(x)}/s` : `${x}s`)) },
      { ...axis, grid, size: 60, values: (_, at) => at.map((y) => (y == null ? "" : format(y))) },
    ],
    hooks: { drawAxes: [(plot) => shadeFaults(plot, chart), (plot) => markCapacity(plot, chart)] },
  };
  const data = uPlot.join(lines.map(({ points }) => [points.map(([x]) => x), points.map(([, y]) => y)]));
  const plot = new uPlot(options, data, figure);
  all(".u-marker", figure).slice(1).forEach((marker, index) => {
    const { colour, dash: [on = 1, off = 0] } = appearance(lines[index].name);
    const sample = Object.assign(document.createElement("canvas"), { width: 26, height: 3 });
    const ctx = /** @type {CanvasRenderingContext2D} */ (sample.getContext("2d"));
    ctx.fillStyle = colour;
    for (let x = 0; x < sample.width; x += on + off) ctx.fillRect(x, 0, on, sample.height);
    marker.replaceWith(sample);
  });
  return plot;
}

/** @type {Map<HTMLElement, uPlot>} */
const plots = new Map();
let printing = false;

/** Draws the charts that are not collapsed, at their current width and in the current theme. */
function layOut() {
  const figures = all(".chart").filter((figure) => !figure.closest("details:not([open]), [hidden]"));
  const widths = figures.map((figure) => (printing ? PRINT_WIDTH : figure.clientWidth));
  figures.forEach((figure, index) => {
    const plot = plots.get(figure) ?? draw(figure, widths[index]);
    plots.set(figure, plot);
    // A batch is drawn at once, as printing needs.
    plot.batch(() => plot.setSize({ width: widths[index], height: HEIGHT }));
  });
}

/** @param {HTMLElement} table */
function makeSortable(table) {
  const heads = all("thead th", table);
  heads.forEach((head, column) => {
    const cells = all(`tbody tr > :nth-child(${column + 1})`, table);
    if (column > 0 && !cells.some((cell) => "sort" in cell.dataset)) return;
    const button = document.createElement("button");
    button.append(...head.childNodes);
    head.append(button);
    head.addEventListener("click", () => {
      const sign = (head.ariaSort ? head.ariaSort === "descending" : column === 0) ? 1 : -1;
      for (const other of heads) other.ariaSort = null;
      head.ariaSort = sign > 0 ? "ascending" : "descending";
      cells.sort((a, b) => {
        if (column === 0) return sign * a.innerText.localeCompare(b.innerText, "en", { numeric: true });
        const [x, y] = [a.dataset.sort, b.dataset.sort];
        // Missing values stay last.
        return x && y ? sign * (Number(x) - Number(y)) : Number(!x) - Number(!y);
      });
      all("tbody", table)[0].append(...cells.flatMap((cell) => cell.parentElement ?? []));
    });
  });
}

function filter() {
  const [text, status] = /** @type {HTMLInputElement[]} */ (all("#filter, #status")).map((input) => input.value);
  const words = text.toLowerCase().split(/[\s,]+/);
  for (const item of all("[data-name]")) {
    const name = item.dataset.name?.toLowerCase() ?? "";
    item.hidden = !words.every((word) => name.includes(word)) || (status !== "" && status !== item.dataset.status);
  }
  const shown = "[data-name]:not([hidden])";
  for (const group of all("[data-group]")) group.hidden = !group.querySelector(shown);
  for (const overview of all("[data-overview]")) overview.hidden = text !== "" || status !== "";
  all("#no-match")[0].hidden = all(shown).length > 0;
  layOut();
  for (const [figure, plot] of plots) {
    const hidden = all("[hidden] [data-series]", figure.closest("details") ?? figure).map((bar) => bar.dataset.series);
    plot.series.slice(1).forEach(({ label }, index) => {
      plot.setSeries(index + 1, { show: !hidden.includes(String(label).replace(" (≥)", "")) });
    });
  }
}

/** Paper is light, narrow and cannot be expanded. */
function preparePrint() {
  const [closed, theme] = [all("details:not([open])"), root.className];
  /** @param {boolean} on */
  const set = (on) => {
    printing = on;
    root.className = on ? "" : theme;
    for (const details of closed) details.toggleAttribute("open", on);
    layOut();
  };
  set(true);
  addEventListener("afterprint", () => set(false), { once: true });
}

root.classList.toggle("dark", matchMedia("(prefers-color-scheme: dark)").matches);
for (const bar of all("[data-series]")) bar.style.background = appearance(bar.dataset.series ?? "").colour;
all(".scroll table").forEach(makeSortable);
for (const link of all("#matrix a, .audit a")) {
  link.addEventListener("click", () => all(link.getAttribute("href") ?? "")[0].closest("details")?.toggleAttribute("open", true));
}
for (const group of all("details[data-group]")) {
  group.addEventListener("toggle", () => group.hasAttribute("open") && !printing && filter());
}
all("#theme")[0].addEventListener("click", () => {
  root.classList.toggle("dark");
  layOut();
});
addEventListener("input", filter);
addEventListener("resize", layOut);
addEventListener("beforeprint", preparePrint);
layOut();
