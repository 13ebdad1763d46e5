namespace Waverless.Experiments.Reports;

/// <summary>The style sheet of reports, with a light and a dark theme.</summary>
internal static class ReportStyle
{
    public const string Sheet = """
        :root{color-scheme:light dark;--text:#1d2330;--back:#fff;--soft:#667085;--line:#e3e7ee;
        --c0:#2f6fed;--c1:#e4572e;--c2:#17a673;--c3:#b45ce0;--c4:#d99100;--c5:#0aa2c0;
        --c6:#d6336c;--c7:#6c757d}
        @media(prefers-color-scheme:dark){:root{--text:#e6e9f0;--back:#12151c;--soft:#98a2b3;
        --line:#2a3040;
        --c0:#7aa5ff;--c1:#ff8a65;--c2:#4fd1a1;--c3:#d19bf2;--c4:#f0b64d;--c5:#5ccfe6;
        --c6:#f783ac;--c7:#adb5bd}}
        body{font:15px/1.5 system-ui,sans-serif;color:var(--text);background:var(--back);
        max-width:1360px;
        margin:2rem auto;padding:0 1rem}
        h1{font-size:1.5rem}p{color:var(--soft)}pre{background:var(--line);padding:.6rem .8rem;
        border-radius:6px;
        overflow-x:auto}.wide{overflow-x:auto}
        table{border-collapse:collapse;font-variant-numeric:tabular-nums;width:100%}
        th,td{padding:.35rem .6rem;border-bottom:1px solid var(--line);text-align:right;
        white-space:nowrap}
        th{color:var(--soft);font-weight:600}th:first-child,td:first-child{text-align:left}
        .plots{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(100%,560px),1fr));
        gap:1.5rem;
        margin-top:1.5rem}figure{margin:0}figcaption{font-weight:600}
        svg{width:100%;height:auto}svg text{font-size:11px;fill:var(--soft)}.grid{
        stroke:var(--line)}
        polyline{fill:none;stroke:var(--c);stroke-width:2}circle{fill:var(--c)}
        .legend{list-style:none;display:flex;flex-wrap:wrap;gap:.2rem 1rem;margin:.2rem 0;padding:0}
        .legend li::before{content:"";display:inline-block;width:.7em;height:.7em;border-radius:2px;
        margin-right:.4em;background:var(--c)}
        .c0{--c:var(--c0)}.c1{--c:var(--c1)}.c2{--c:var(--c2)}.c3{--c:var(--c3)}
        .c4{--c:var(--c4)}.c5{--c:var(--c5)}.c6{--c:var(--c6)}.c7{--c:var(--c7)}
        """;
}
