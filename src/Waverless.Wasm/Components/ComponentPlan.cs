using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Wasm.Components.Interfaces;
using Waverless.Wasm.Components.Interfaces.Spin;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Components.Parsing;

namespace Waverless.Wasm.Components;

/// <summary>An export through which the node runs invocations.</summary>
/// <param name="Interface">Name of the exported interface, with its version.</param>
/// <param name="Entry">The host's side.</param>
/// <param name="Function">The function as the host declares it.</param>
/// <param name="Lifted">The component's side.</param>
internal sealed record BoundEntry(
    string Interface,
    ComponentEntry Entry,
    WitFunction Function,
    LiftedFunction Lifted
);

/// <summary>Compares a component with the host's interfaces and its manifest, before compiling.</summary>
internal sealed class ComponentPlan
{
    private const int NamesShown = 4;

    private readonly WitWorld _world;
    private readonly List<string> _reasons = [];
    private readonly List<string> _unknown = [];
    private readonly List<ImportedFunction> _mistyped = [];
    private AppRejectionCode? _code;

    private ComponentPlan(ComponentGraph graph, WitWorld world) => (Graph, _world) = (graph, world);

    internal ComponentGraph Graph { get; }

    internal List<BoundEntry> Entries { get; } = [];

    /// <summary>Imported interfaces and functions that fail the invocation if they are called.</summary>
    internal SortedSet<string> Unserved { get; } = new(StringComparer.Ordinal);

    /// <summary>The host's interfaces of which the component can call a function.</summary>
    internal HashSet<WitInterface> Imported { get; } = [];

    /// <exception cref="AppRejectedException">The component cannot run the app.</exception>
    internal static ComponentPlan Create(AppManifest manifest, ComponentGraph graph, WitWorld world)
    {
        var plan = new ComponentPlan(graph, world);
        plan.BindImports();
        plan.BindExports();

        // Some SDKs add a stub of Spin's first handler to the app's handler.
        if (plan.Entries.Exists(bound => bound.Entry is not SpinHttp))
        {
            plan.Entries.RemoveAll(bound => bound.Entry is SpinHttp);
        }

        // Rust exports a program's 'main' for WASI 0.2, even if that is a stub beside the export for 0.3.
        if (plan.Entries.Exists(bound => bound.Entry is AsyncCommandEntry))
        {
            plan.Entries.RemoveAll(bound => bound.Entry is CommandEntry);
        }

        // Among entries of equal rank, the order of the exports must not matter.
        plan.Entries.Sort((left, right) => string.CompareOrdinal(left.Interface, right.Interface));
        foreach (var function in plan.Entries.Count == 0 ? [] : manifest.Functions)
        {
            plan.Inspect(function);
        }

        return plan._code is { } code
            ? throw new AppRejectedException(manifest.Name, code, plan._reasons)
            : plan;
    }

    /// <summary>Returns the triggers that a function declares. Host code can call any function.</summary>
    internal static IEnumerable<TriggerKind> TriggersOf(FunctionManifest function)
    {
        (TriggerKind Kind, bool IsDeclared)[] triggers =
        [
            (TriggerKind.Http, !function.Http.IsEmpty),
            (TriggerKind.Rpc, function.Rpc),
            (TriggerKind.Message, function.Messages || function.DeadLettersOf is not null),
            (TriggerKind.KeySet, !function.Triggers.IsEmpty),
            (TriggerKind.Timer, function.Timer is not null),
        ];
        return triggers.Where(item => item.IsDeclared).Select(item => item.Kind);
    }

    internal static string Abbreviate(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Take(NamesShown).DefaultIfEmpty("nothing"))
        + (names.Count > NamesShown ? $" and {names.Count - NamesShown} more" : "");

    /// <summary>Returns the index of the entry that serves a trigger. -1 if there is none.</summary>
    internal int EntryFor(TriggerKind trigger) =>
        Entries.MaxBy(bound => bound.Entry.Rank(trigger)) is { } best
        && best.Entry.Rank(trigger) > 0
            ? Entries.IndexOf(best)
            : -1;

    private static bool IsOfSpin(string name) => name.Split(':')[0] is "fermyon" or "spin";

    private static string HintFor(string name) =>
        name.Split(':', '/') switch
        {
            ["fermyon" or "spin", ..] =>
                " It was built for Spin with a trigger other than HTTP. Move the code to an HTTP "
                    + "handler, which also receives messages and timers: "
                    + "'spin new -t http-rust'.",
            ["wasmcloud" or "wrpc", ..] or ["wasi", "blobstore", ..] =>
                " It seems to be built for wasmCloud.",
            ["fastly", ..] => " It was built for Fastly Compute.",
            ["golem", ..] => " It was built for Golem.",
            _ => "",
        };

    private void BindImports()
    {
        foreach (var (name, item) in Graph.Imports)
        {
            var host = item is ItemSet ? _world.Find(name) : null;
            foreach (var (member, value) in item as ItemSet ?? new() { [name] = item })
            {
                if (value is GuestResource resource)
                {
                    resource.Bind(host, member);
                }
                else if (value is ImportedFunction { IsUsed: true } function)
                {
                    function.Name = $"{name}#{member}";
                    Bind(name, member, function, host);
                }
                else if (value is not (ImportedFunction or GuestType))
                {
                    _unknown.Add(name);
                }
            }
        }

        if (_unknown.Count > 0)
        {
            Reject(
                AppRejectionCode.ImportMissing,
                $"It imports {Abbreviate([.. _unknown.Distinct()])}, which the host does not provide."
                    + $"{_unknown.Select(HintFor).Max(StringComparer.Ordinal)} Remove the import, or compose "
                    + "the component with one that exports it. "
                    + "docs/guides/components.md lists the interfaces."
            );
        }

        if (_mistyped.Count > 0)
        {
            Reject(
                AppRejectionCode.ImportMissing,
                $"It imports {Abbreviate(_mistyped.ConvertAll(function => function.Name))} with other types "
                    + "than the host provides. Build it with released WIT files, or spin-sdk 2 to 6."
            );
        }
    }

    private void Bind(string name, string member, ImportedFunction function, WitInterface? host)
    {
        var candidates = host?.Functions.FindAll(candidate => candidate.Name == member) ?? [];
        function.Host = candidates.Find(candidate =>
            function.Signature.Matches(candidate.Signature)
        );
        if (function.Host is not null)
        {
            Imported.Add(host!);
            return;
        }

        // A component cannot open a socket, so it can never call a method of one.
        if (host is not null && name.StartsWith("wasi:sockets/", StringComparison.Ordinal))
        {
            return;
        }

        // Spin's SDKs and old adapters link whole worlds, of which an app calls a small part.
        var isOptional = IsOfSpin(name) || IsSpareReleaseCandidate(name);
        if (isOptional || (host is not null && candidates.Count == 0))
        {
            Unserved.Add(host is null ? name : function.Name);
        }
        else if (host is null)
        {
            _unknown.Add(name);
        }
        else
        {
            _mistyped.Add(function);
        }
    }

    /// <summary>Whether an import is from before WASI 0.2.0, and is not what the HTTP handler uses.</summary>
    private bool IsSpareReleaseCandidate(string name) =>
        name.Contains("@0.2.0-rc-2023-", StringComparison.Ordinal)
        && !Graph.Exports.ContainsKey(
            name.Replace("http/types", "http/incoming-handler", StringComparison.Ordinal)
        );

    private void BindExports()
    {
        foreach (var (name, item) in Graph.Exports)
        {
            var host = _world.Find(name);
            foreach (var entry in host?.Entries ?? [])
            {
                var function = new WitFunction(host!, entry.Function, entry.Signature, call: null);
                var found = (item as ItemSet)?.GetValueOrDefault(entry.Function);
                if (found is LiftedFunction lifted && lifted.Signature.Matches(function.Signature))
                {
                    Entries.Add(new BoundEntry(name, entry, function, lifted));
                }
                else
                {
                    Reject(
                        AppRejectionCode.ExportMissing,
                        $"Its export {name} does not implement '{entry}'."
                    );
                }
            }
        }

        if (Entries.Count == 0 && _code != AppRejectionCode.ExportMissing)
        {
            Reject(
                AppRejectionCode.ExportMissing,
                $"It is a component that exports {Abbreviate(Graph.Exports.Keys)}; expected "
                    + $"{Exportable(_ => true)}."
                    + Graph.Exports.Keys.Select(HintFor).Max(StringComparer.Ordinal)
            );
        }
    }

    private void Inspect(FunctionManifest function)
    {
        foreach (var trigger in TriggersOf(function).Where(trigger => EntryFor(trigger) < 0))
        {
            var kind =
                trigger == TriggerKind.KeySet ? "key" : trigger.ToString().ToLowerInvariant();
            Reject(
                AppRejectionCode.ExportMissing,
                $"The function '{function.Name}' has a trigger of the kind '{kind}', which the component's "
                    + $"exports cannot serve; expected {Exportable(entry => entry.Rank(trigger) > 0)}."
            );
        }

        if (function.Instance == InstanceMode.Reuse)
        {
            Reject(
                AppRejectionCode.ManifestInvalid,
                $"The function '{function.Name}' has 'instance: reuse', but a component's handles end with "
                    + "its invocation; expected 'instance: fresh'."
            );
        }
    }

    private string Exportable(Predicate<ComponentEntry> suits) =>
        string.Join(" or ", _world.Names.Where(name => _world[name].Entries.Exists(suits)));

    private void Reject(AppRejectionCode code, string reason)
    {
        _code ??= code;
        _reasons.Add(reason);
    }
}
