// What pages gain by script: light and dark, copying, confirming, dropping files,
// dragging items, charts, live numbers. All of it hangs on data- attributes, so
// that a part of a page that was put in place later has it too.
"use strict";

(() => {
  const root = document.documentElement;
  root.classList.add("scripted");

  // Light and dark: as the system has it, until somebody chooses.
  const dark = matchMedia("(prefers-color-scheme: dark)");
  const chosenTheme = () => {
    try { return localStorage.getItem("muster-theme"); } catch { return null; }
  };
  const setTheme = (theme) => {
    root.dataset.bsTheme = theme;
    redrawCharts();
  };
  const showTheme = () => setTheme(chosenTheme() || (dark.matches ? "dark" : "light"));
  const switchTheme = () => {
    try { localStorage.setItem("muster-theme", root.dataset.bsTheme === "dark" ? "light" : "dark"); } catch { return; }
    showTheme();
  };

  // Times are those of the browser's zone, until somebody chooses one.
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  document.cookie = `muster_zone=${zone}; Path=${new URL(document.baseURI).pathname}; Max-Age=31536000; SameSite=Strict`;

  // say tells something to screen readers.
  const say = (text) => {
    const said = document.getElementById("said");
    if (said) said.textContent = text;
  };

  // Copying works without a secure context too: these servers are often reached by plain HTTP.
  const copy = async (button) => {
    const text = button.dataset.copy;
    try {
      await navigator.clipboard.writeText(text);
    } catch {
      const area = document.createElement("textarea");
      area.value = text;
      area.setAttribute("aria-hidden", "true");
      area.className = "visually-hidden";
      document.body.append(area);
      area.select();
      document.execCommand("copy");
      area.remove();
      button.focus();
    }
    button.classList.add("copied");
    say("Copied");
    setTimeout(() => button.classList.remove("copied"), 1600);
  };

  // confirmed asks before a form that can't be taken back is sent. A button's own
  // question goes before that of its form.
  const confirmed = (form, submitter) => {
    const ask = (submitter?.dataset.confirm ? submitter : form).dataset;
    const dialog = document.getElementById("confirm");
    document.getElementById("confirm-title").textContent = ask.confirm;
    document.getElementById("confirm-text").textContent = ask.confirmText || "";
    document.getElementById("confirm-yes").textContent = ask.confirmYes || "Yes";
    dialog.returnValue = "";
    dialog.showModal();
    dialog.addEventListener("close", () => {
      if (dialog.returnValue !== "yes") return;
      form.dataset.confirmed = "yes";
      form.requestSubmit(submitter);
      delete form.dataset.confirmed; // the next time it asks again
    }, { once: true });
  };

  document.addEventListener("submit", (event) => {
    const form = event.target;
    if (!(event.submitter?.dataset.confirm || form.dataset.confirm) || form.dataset.confirmed || event.target.method === "dialog") return;
    event.preventDefault();
    event.stopImmediatePropagation();
    confirmed(form, event.submitter);
  }, true);

  // A change is sent once, also where somebody presses again because the network is slow.
  document.addEventListener("submit", (event) => {
    const form = event.target;
    if (form.method !== "post") return;
    if (Date.now() - form.dataset.sent < 5000) {
      event.preventDefault();
      event.stopImmediatePropagation();
    } else {
      form.dataset.sent = Date.now();
    }
  }, true);
  // A page that answers a form takes the address of the form's page, so that reload and Back send nothing again.
  const base = document.querySelector("base[data-posted]");
  if (base) {
    base.href = document.baseURI; // it was relative to the old address
    history.replaceState(null, "", new URL(base.dataset.posted, document.baseURI));
  }
  const mayBeSent = () => document.querySelectorAll("form[data-sent]").forEach((form) => { delete form.dataset.sent; });
  window.addEventListener("pageshow", mayBeSent); // the browser may bring an earlier page back as it was
  document.addEventListener("htmx:afterRequest", mayBeSent);

  document.addEventListener("click", (event) => {
    const on = (selector) => event.target.closest(selector);
    let hit;
    if ((hit = on("[data-copy]"))) copy(hit);
    if (on("[data-theme-switch]")) switchTheme();
    if (on("[data-print]")) window.print();
    if (on(".skip")) {
      document.getElementById("main").focus();
      event.preventDefault(); // the link has the address from before the last filter
    }
    if ((hit = on("[data-close]"))) document.getElementById(hit.dataset.close)?.remove();
    if ((hit = on("[data-menu]"))) {
      const open = document.getElementById("side").classList.toggle("open");
      hit.setAttribute("aria-expanded", String(open));
    }
  });

  // Search from every page. Arrow keys go through what was found, and Enter opens the first of it.
  const openFind = () => {
    const find = document.getElementById("find");
    if (!find || document.querySelector("dialog[open]")) return false;
    find.showModal();
    document.getElementById("find-text").select();
    return true;
  };
  document.addEventListener("keydown", (event) => {
    if ((event.ctrlKey || event.metaKey) && !event.shiftKey && !event.altKey && event.key.toLowerCase() === "k" && openFind()) event.preventDefault();
    const find = event.target.closest?.("#find");
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!find || !step) return;
    const links = [...find.querySelectorAll("a")];
    (links[links.indexOf(event.target) + step] || document.getElementById("find-text")).focus();
    event.preventDefault();
  });
  document.addEventListener("submit", (event) => {
    const find = event.target.closest("#find");
    const first = find?.querySelector("a");
    if (!first || find.querySelector("#found").dataset.for !== document.getElementById("find-text").value.trim()) return; // the page of the search comes
    event.preventDefault();
    first.click();
  });
  document.addEventListener("click", (event) => {
    if (event.target.closest("[data-find]") && openFind()) event.preventDefault();
    if (event.target.id === "find") event.target.close(); // beside it
  });

  // Chromium tells of a date while its year is typed: 0002, 0020, 0202.
  document.addEventListener("change", (event) => {
    if (event.target.type === "date" && event.target.value && event.target.value < "1000") event.stopImmediatePropagation();
  }, true);

  document.addEventListener("change", (event) => {
    if (event.target.matches("[data-send]")) event.target.form.requestSubmit();
    if (event.target.matches("[data-choose]")) { // what is typed beside a choice, chooses it
      document.getElementById(event.target.dataset.choose).checked = true;
    }
  });

  // A license file may be dropped anywhere on a page that has a place for it.
  const dropForm = () => document.querySelector("form[data-drop]");
  const hasFiles = (event) => event.dataTransfer && [...event.dataTransfer.types].includes("Files");
  let veil;
  const unveil = () => { veil?.remove(); veil = null; };
  document.addEventListener("dragover", (event) => {
    if (!hasFiles(event) || !dropForm()) return;
    event.preventDefault();
    event.dataTransfer.dropEffect = "copy";
    if (veil) return;
    veil = document.createElement("div");
    veil.className = "veil";
    veil.textContent = "Drop the license file to look at it";
    document.body.append(veil);
  });
  document.addEventListener("dragleave", (event) => { if (!event.relatedTarget) unveil(); });
  document.addEventListener("drop", (event) => {
    const form = dropForm();
    if (!hasFiles(event) || !form) return;
    event.preventDefault();
    unveil();
    form.querySelector("input[type=file]").files = event.dataTransfer.files;
    form.requestSubmit();
  });

  // Items of a project are put in order by dragging; the form holds the order.
  let dragged;
  const rowAt = (event) => event.target.closest?.("[data-order] > li");
  const marks = (row) => row?.classList.remove("before", "after");
  const below = (row, event) => event.clientY > row.getBoundingClientRect().top + row.offsetHeight / 2;
  document.addEventListener("dragstart", (event) => {
    dragged = rowAt(event);
    if (!dragged) return;
    event.dataTransfer.effectAllowed = "move";
    event.dataTransfer.setData("text/plain", "");
    dragged.classList.add("dragged");
  });
  document.addEventListener("dragover", (event) => {
    const row = dragged && rowAt(event);
    if (!row || row.parentNode !== dragged.parentNode) return;
    event.preventDefault();
    [...row.parentNode.children].forEach(marks);
    if (row !== dragged) row.classList.add(below(row, event) ? "after" : "before");
  });
  document.addEventListener("drop", (event) => {
    const row = dragged && rowAt(event);
    if (!row || row.parentNode !== dragged.parentNode) return;
    event.preventDefault();
    marks(row);
    if (row === dragged) return;
    row[below(row, event) ? "after" : "before"](dragged);
    row.closest("form").requestSubmit();
  });
  document.addEventListener("dragend", () => {
    dragged?.classList.remove("dragged");
    if (dragged) [...dragged.parentNode.children].forEach(marks);
    dragged = null;
  });

  // The names of time zones are the browser's to tell.
  document.addEventListener("focusin", ({ target }) => {
    const list = target.list;
    if (list?.id !== "zones" || list.children.length) return;
    list.append(...["UTC", zone, ...Intl.supportedValuesOf("timeZone").filter((name) => name !== zone)].map((name) => new Option(name)));
  });

  // Charts. Bars stand on each other: they are drawn from the highest sum down.
  const drawn = new Map(); // element -> uPlot
  const color = (name) => getComputedStyle(root).getPropertyValue(name).trim();
  const palette = () => (root.dataset.bsTheme === "dark"
    ? ["#4bb5a9", "#e3a94f", "#7f9cf0", "#d77fb0", "#9ac65a", "#c09be8", "#e58a63", "#8fa3ab", "#63c3ea", "#cfc75e", "#b99a7b", "#f0a3a3"]
    : ["#2f8f86", "#d3902c", "#4b6cc9", "#b8558b", "#6f9a2f", "#8a62c0", "#c4633b", "#6b7d85", "#2a93c2", "#948c1d", "#85603f", "#d1697a"]);
  const counted = (n) => (n == null ? "–" : n.toLocaleString("en-US"));
  const short = (n) => (n >= 1e6 ? n / 1e6 + " M" : n >= 1e4 ? n / 1e3 + " k" : counted(n));

  const stacked = (series) => series.map((_, i) => series[0].values.map((_, t) => series.slice(0, i + 1).reduce((s, l) => s + l.values[t], 0)));

  const optionsOf = (chart, width, height) => {
    const bars = chart.kind === "bars";
    const step = chart.times.length > 1 ? chart.times[1] - chart.times[0] : 86400;
    const axis = { stroke: color("--quiet"), grid: { stroke: color("--line"), width: 1 }, ticks: { show: false }, font: "12px Inter, sans-serif" };
    const colors = palette();
    const series = chart.series.map((line) => ({
      label: line.name, stroke: colors[line.color], width: bars ? 0 : 2, fill: bars ? colors[line.color] : colors[line.color] + "22",
      paths: bars ? uPlot.paths.bars({ size: [0.7, 44], radius: chart.series.length > 1 ? 0 : 0.15 }) : uPlot.paths.linear(),
      points: { show: !bars && chart.times.length < 40, size: 5 }, value: (_, __, ___, at) => (at == null ? "" : line.values[at] === null ? "not known" : counted(line.values[at])),
    }));
    return {
      width, height, tzDate: (t) => uPlot.tzDate(new Date(t * 1e3), chart.zone),
      cursor: { y: false, drag: { x: false, y: false } },
      legend: { live: true },
      scales: {
        x: { range: (_, min, max) => [min - step * 0.6, max + step * 0.6] },
        y: { range: (_, __, max) => [0, Math.max(max || 0, (chart.quota || 0) * 1.15, 1) * 1.08] },
      },
      axes: [{ ...axis, size: 34, grid: { show: false }, splits: ({ width }) => some(chart.times, width / 70), values: (_, at) => at.map((t) => stamp(t, chart, chart.times.length)) },
        { ...axis, size: 58, values: (_, at) => at.map((n) => (Number.isInteger(n) ? short(n) : "")) }],
      series: [{ label: chart.grain === "day" ? "Day" : "Time", value: (_, t) => (t == null ? "" : stamp(t, chart, 0)) }, ...(bars ? series.toReversed() : series)],
      hooks: { draw: [(u) => shadeUnknown(u, chart, step), (u) => quotaLine(u, chart.quota)] },
    };
  };

  // stamp is a time in the chart's zone: on an axis as short as its place allows, in a legend whole.
  const stamp = (t, { grain, zone }, points) => {
    const at = new Date(t * 1e3);
    const part = (options) => at.toLocaleString("en-US", { ...options, timeZone: zone });
    const day = `${part({ day: "numeric" })} ${part({ month: "short" })}`;
    const date = `${day} ${part({ year: "numeric" })}`;
    if (grain === "day") return points ? day : date;
    const time = part({ hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
    return points ? time : `${date}, ${time}`;
  };

  // some are at most so many of the times, evenly spread, the last one among them.
  const some = (times, most) => {
    const step = Math.ceil(times.length / Math.max(most, 2));
    return times.filter((_, i) => (times.length - 1 - i) % step === 0);
  };

  const shadeUnknown = (u, { times, notKnown = [] }, step) => {
    const { ctx, bbox } = u;
    const lasts = notKnown.filter((at, i) => notKnown[i + 1] !== at + 1);
    ctx.save();
    ctx.fillStyle = color("--quiet");
    ctx.font = `${12 * devicePixelRatio}px Inter, sans-serif`;
    ctx.textAlign = "center";
    notKnown.filter((at, i) => notKnown[i - 1] !== at - 1).forEach((first, i) => {
      const left = u.valToPos(times[first] - step / 2, "x", true);
      const width = u.valToPos(times[lasts[i]] + step / 2, "x", true) - left;
      ctx.globalAlpha = 0.15;
      ctx.fillRect(left, bbox.top, width, bbox.height);
      ctx.globalAlpha = 1;
      if (width > 70 * devicePixelRatio) ctx.fillText("not known", left + width / 2, bbox.top + bbox.height / 2);
    });
    ctx.restore();
  };

  const quotaLine = (u, quota) => {
    if (!quota) return;
    const y = Math.round(u.valToPos(quota, "y", true));
    const { ctx, bbox } = u;
    ctx.save();
    ctx.strokeStyle = color("--bar-bad");
    ctx.setLineDash([6 * devicePixelRatio, 4 * devicePixelRatio]);
    ctx.lineWidth = 1.5 * devicePixelRatio;
    ctx.beginPath();
    ctx.moveTo(bbox.left, y);
    ctx.lineTo(bbox.left + bbox.width, y);
    ctx.stroke();
    ctx.fillStyle = color("--bad");
    ctx.font = `${12 * devicePixelRatio}px Inter, sans-serif`;
    ctx.textAlign = "left";
    ctx.textBaseline = "bottom";
    const label = [`quota ${counted(quota)}`, bbox.left, y - 4 * devicePixelRatio];
    ctx.setLineDash([]);
    ctx.strokeStyle = color("--surface"); // keeps it readable in front of the data
    ctx.lineWidth = 4 * devicePixelRatio;
    ctx.strokeText(...label);
    ctx.fillText(...label);
    ctx.restore();
  };

  const drawChart = (element) => {
    const chart = JSON.parse(element.dataset.chart);
    chart.notKnown?.forEach((at) => chart.series.forEach((line) => { line.values[at] = null; }));
    const lines = chart.kind === "bars" ? stacked(chart.series).toReversed() : chart.series.map((l) => l.values);
    const height = element.classList.contains("chart-small") ? 250 : 360;
    drawn.get(element)?.destroy();
    drawn.set(element, new uPlot(optionsOf(chart, element.clientWidth, height), [chart.times, ...lines], element));
  };
  const sized = new ResizeObserver((entries) => entries.forEach(({ target }) => {
    const u = drawn.get(target);
    if (u && u.width !== target.clientWidth) u.setSize({ width: target.clientWidth, height: u.height });
  }));
  const findCharts = (within) => {
    if (!window.uPlot) return;
    drawn.forEach((u, element) => { if (!element.isConnected) { u.destroy(); drawn.delete(element); } });
    within.querySelectorAll("[data-chart]").forEach((element) => {
      if (drawn.has(element)) return;
      drawChart(element);
      sized.observe(element);
    });
  };
  function redrawCharts() {
    drawn.forEach((_, element) => drawChart(element));
  }

  // Live numbers: what changed comes as events, and is kept for parts that come later.
  const live = new Map(); // "item counter" -> value
  let events;
  const showLive = (within) => {
    within.querySelectorAll("[data-live]").forEach((element) => {
      const value = live.get(element.dataset.live);
      if (value === undefined || element.textContent === counted(value)) return;
      element.textContent = counted(value);
      element.classList.remove("flash");
      void element.offsetWidth; // so that it starts anew
      element.classList.add("flash");
      fill(element.closest("[data-gauge]"), value);
    });
  };
  const fill = (gauge, value) => {
    const meter = gauge?.querySelector("progress");
    if (!meter) return;
    const percent = Math.floor((value * 100) / meter.max);
    meter.value = value;
    meter.setAttribute("aria-label", `${gauge.dataset.gauge}: ${percent} % used`);
    const high = "covered" in gauge.dataset ? "idle" : value < meter.max ? "near" : "full";
    meter.className = "meter meter-" + (percent < 80 ? "good" : high);
    gauge.querySelector("[data-percent]").textContent = percent + " %";
  };
  // eventsURL asks for the items of this page alone, unless their names are too long for an address.
  const eventsURL = () => {
    const names = [...document.querySelectorAll("[data-live]")].map((e) => e.dataset.live.split(" ")[0]);
    const items = [...new Set(names.map((name) => (name === "counts" ? "" : name)))].sort();
    const query = "?" + new URLSearchParams(items.map((name) => ["item", name]));
    return new URL("api/v1/events" + (query.length < 6000 ? query : ""), document.baseURI).href;
  };
  const listen = () => {
    if (document.hidden || !document.querySelector("[data-live]") || events?.url === eventsURL()) return;
    events?.close();
    live.clear();
    events = new EventSource(eventsURL());
    events.addEventListener("error", () => {
      showState("away");
      if (events?.readyState !== EventSource.CLOSED) return; // it connects again by itself
      events = null;
      setTimeout(listen, 5000);
    });
    events.addEventListener("change", (event) => {
      const change = JSON.parse(event.data);
      Object.entries(change.counts || {}).forEach(([name, value]) => live.set("counts " + name, value));
      Object.entries(change.items || {}).forEach(([item, usage]) => {
        Object.entries(usage).forEach(([name, value]) => live.set(item + " " + name, value));
        Object.entries(usage.tokens || {}).forEach(([module, value]) => live.set(`${item} tokens ${module}`, value));
      });
      showLive(document);
      if (change.state) showState(change.state);
    });
  };
  // A browser opens six connections to a server, for all tabs together: those that nobody sees leave theirs.
  document.addEventListener("visibilitychange", () => {
    if (!document.hidden) return listen();
    events?.close();
    events = null;
  });
  const showState = (state) => {
    const place = document.querySelector("[data-live-state] .state");
    const tones = { serving: ["good", "Serving devices"], "not serving": ["bad", "Not serving"], following: ["good", "Following the leader"], starting: ["near", "Starting"], away: ["near", "No connection"] };
    if (!place || !tones[state]) return;
    place.className = "state state-" + tones[state][0];
    if (place.textContent !== tones[state][1]) say((place.textContent = tones[state][1]));
  };

  // The filter of a list can be kept, in this browser: a link below the form leads to it.
  const filtersOf = (page) => {
    try { return JSON.parse(localStorage.getItem("muster-filters " + page)) || []; } catch { return []; }
  };
  const keepFilters = (page, list) => {
    try { localStorage.setItem("muster-filters " + page, JSON.stringify(list)); } catch { return; }
    showFilters();
  };
  // What is chosen, in the words of the form; a first choice is none.
  const chosenIn = (form, e) => {
    if (e.type === "radio") return e.checked && form.elements[e.name][0] !== e ? e.nextElementSibling.textContent : "";
    if (e.tagName === "SELECT") return e.selectedIndex > 0 ? e.selectedOptions[0].text : "";
    return e.value;
  };
  const hereWithoutPage = () => {
    const query = new URLSearchParams(location.search);
    ["after", "page", "before"].forEach((name) => query.delete(name));
    return "?" + query;
  };
  function showFilters() {
    const form = document.querySelector("form[data-keeps]");
    if (!form) return;
    const page = new URL(form.action).pathname;
    const [list, here] = [filtersOf(page), hereWithoutPage()];
    const bar = document.createElement("div");
    bar.className = "kept-filters";
    const button = (text, label, act) => {
      const b = document.createElement("button");
      Object.assign(b, { type: "button", textContent: text, className: "btn btn-small" });
      if (label) b.setAttribute("aria-label", label);
      b.addEventListener("click", act);
      return b;
    };
    for (const { name, query } of list) {
      const link = document.createElement("a");
      Object.assign(link, { href: form.action + query, textContent: name, className: "tag" });
      if (query === here) link.setAttribute("aria-current", "page");
      bar.append(link, button("×", "Forget the filter " + name, () => keepFilters(page, list.filter((f) => f.query !== query))));
    }
    const name = [...form.elements].map((e) => chosenIn(form, e)).filter(Boolean).join(", ");
    if (name && !list.some((f) => f.query === here)) {
      bar.append(button("Keep this filter", "", () => keepFilters(page, [...list, { name, query: here }])));
    }
    form.parentNode.querySelector(".kept-filters")?.remove();
    if (bar.childNodes.length) form.after(bar);
  }

  // Passkeys: the server asks, the browser answers, the server lets in or keeps the key.
  const passkeys = window.PublicKeyCredential?.parseRequestOptionsFromJSON;
  const send = async (path, body) => {
    const answer = await fetch(new URL("api/v1/" + path, document.baseURI), { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
    const json = answer.status === 204 ? {} : await answer.json();
    if (!answer.ok) throw new Error(json.detail);
    return json;
  };
  const base64url = (buffer) => btoa(String.fromCharCode(...new Uint8Array(buffer))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
  // jsonOf is credential.toJSON(). That throws for some password managers, which return an object of their own.
  const jsonOf = (credential) => {
    try {
      return credential.toJSON();
    } catch {
      const [id, response] = [base64url(credential.rawId), {}];
      for (const field of ["clientDataJSON", "attestationObject", "authenticatorData", "signature", "userHandle"]) {
        if (credential.response[field]) response[field] = base64url(credential.response[field]);
      }
      return { id, rawId: id, type: "public-key", response, clientExtensionResults: {} };
    }
  };
  // NotAllowedError has many causes, and only Chrome's message tells an untrusted certificate from a cancel.
  const passkeyFault = ({ name, message }) => {
    const trusted = "Passkeys need a certificate that the browser trusts";
    if (name === "NotAllowedError" && /certificate/i.test(message)) return `${trusted}. Ask the server’s operator to install one, or use a password.`;
    if (name === "NotAllowedError") return location.protocol === "https:" ? `No passkey was used. ${trusted} without a warning.` : "No passkey was used.";
    if (name === "SecurityError") return `${trusted}, and an address with a host name. The browser says: ${message}`;
    return message;
  };
  const usePasskey = async (button) => {
    const fault = document.getElementById("passkey-error");
    fault.textContent = "";
    try {
      if (button.dataset.passkey === "add") {
        const { publicKey } = await send("passkey-request");
        const made = await navigator.credentials.create({ publicKey: PublicKeyCredential.parseCreationOptionsFromJSON(publicKey) });
        await send("passkeys", { name: "Passkey", credential: jsonOf(made) });
        location.reload();
      } else {
        const { publicKey } = await send("session/passkey-request");
        const found = await navigator.credentials.get({ publicKey: PublicKeyCredential.parseRequestOptionsFromJSON(publicKey) });
        await send("session/passkey", { credential: jsonOf(found) });
        location.assign(new URL(button.dataset.next || "./", document.baseURI));
      }
    } catch (error) {
      fault.textContent = passkeyFault(error);
    }
  };
  document.addEventListener("click", (event) => {
    const button = event.target.closest("[data-passkey]");
    if (button) usePasskey(button);
  });

  // On a phone the cells of a table stand below each other: those behind the name say what they are.
  const labelCells = (within) => within.querySelectorAll(".table-stack").forEach((table) => {
    const heads = [...table.querySelectorAll("thead th")].map((th) => (th.querySelector(".visually-hidden") ? "" : th.textContent));
    const name = heads.findIndex(Boolean);
    table.querySelectorAll("tbody tr").forEach((row) => [...row.cells].forEach((cell, at) => {
      if (at > name && heads[at]) cell.dataset.label = heads[at];
    }));
  });

  // arrive looks through a part of a page that is new in place.
  const arrive = (within) => {
    if (passkeys) within.querySelectorAll("[data-passkey]").forEach((button) => { button.hidden = false; });
    findCharts(within);
    labelCells(within);
    showFilters();
    listen();
    showLive(within);
    const note = within.querySelector("#note .note-text");
    if (note) say(note.textContent.trim().replace(/\s+/g, " "));
    const count = within.matches?.("[data-say]") ? within : within.querySelector("[data-say]");
    if (count && within !== document) say(count.dataset.say);
    const wrong = within.querySelector("[aria-invalid=true], .refused");
    if (wrong) { wrong.focus(); wrong.scrollIntoView({ block: "center" }); }
  };
  document.addEventListener("DOMContentLoaded", () => arrive(document));
  document.addEventListener("htmx:afterSwap", () => unveil());
  document.addEventListener("htmx:load", (event) => { if (event.target !== document.body) arrive(event.target); });
  document.addEventListener("htmx:pushedIntoHistory", showFilters);
  document.addEventListener("htmx:replacedInHistory", showFilters);

  // What did not work is told at the top of the page, until something does.
  const failed = (text) => {
    document.getElementById("failed")?.remove();
    const told = document.createElement("div");
    Object.assign(told, { id: "failed", className: "alert alert-danger", textContent: text });
    told.setAttribute("role", "alert");
    document.getElementById("main").prepend(told);
    told.scrollIntoView({ block: "nearest" });
  };
  document.addEventListener("htmx:sendError", () => failed("No answer came from the server, so this page may show what was before. Try again."));
  document.addEventListener("htmx:responseError", ({ detail }) => failed(`The server could not do that now (${detail.xhr.status}). Try again in a moment.`));
  document.addEventListener("htmx:beforeSwap", ({ detail }) => { if (detail.shouldSwap) document.getElementById("failed")?.remove(); });

  dark.addEventListener("change", showTheme);
  // Paper is white.
  addEventListener("beforeprint", () => { if (root.dataset.bsTheme === "dark") setTheme("light"); });
  addEventListener("afterprint", showTheme);
  showTheme();
})();
