using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;

namespace Waverless.Apps;

/// <summary>
/// A graph of functions and their triggers, built from app manifests. An edge from one function to
/// another means that the first can start the second, by a message or by changing a key. Immutable.
/// </summary>
internal sealed class FunctionGraph
{
    private FunctionGraph(
        ImmutableArray<FunctionAddress> functions,
        ImmutableArray<GraphStart> starts,
        ImmutableArray<GraphEdge> edges,
        ImmutableArray<GraphMessage> messages,
        ImmutableArray<ImmutableArray<FunctionAddress>> cycles
    )
    {
        Functions = functions;
        Starts = starts;
        Edges = edges;
        Messages = messages;
        Cycles = cycles;
    }

    /// <summary>All functions, sorted by address.</summary>
    public ImmutableArray<FunctionAddress> Functions { get; }

    /// <summary>Triggers of all functions, sorted by address, then in manifest order.</summary>
    public ImmutableArray<GraphStart> Starts { get; }

    /// <summary>
    /// All edges caused by key changes, sorted by the addresses of their functions.
    /// </summary>
    public ImmutableArray<GraphEdge> Edges { get; }

    /// <summary>
    /// All edges caused by messages, sorted by the addresses of their functions.
    /// </summary>
    public ImmutableArray<GraphMessage> Messages { get; }

    /// <summary>
    /// Groups of functions that can trigger themselves, directly or through other functions of the
    /// group. Each function appears in at most one group. Cycles are not an error.
    /// </summary>
    public ImmutableArray<ImmutableArray<FunctionAddress>> Cycles { get; }

    /// <summary>The functions that split their input.</summary>
    internal ImmutableArray<FunctionAddress> Splits { get; private init; }

    /// <summary>The functions whose responses are gathered, each with the function that gathers.</summary>
    internal ImmutableArray<(FunctionAddress From, FunctionAddress To)> Gathers
    {
        get;
        private init;
    }

    /// <summary>Builds the graph of the given apps.</summary>
    public static FunctionGraph Build(IEnumerable<AppManifest> apps)
    {
        ArgumentNullException.ThrowIfNull(apps);

        // The graph shows what the apps declare, without the built-in functions and their keys.
        var all = apps.Select(app => app.Unexpanded ?? app)
            .OrderBy(app => app.Name, StringComparer.Ordinal)
            .ToList();
        var functions = all.SelectMany(app => app.Functions.Select(f => Address(app, f)))
            .OrderBy(address => address.ToString(), StringComparer.Ordinal)
            .ToImmutableArray();
        var edges = all.SelectMany(Writers)
            .Join(all.SelectMany(Readers), writer => writer.Owner, t => t.Owner, Edge)
            .OfType<GraphEdge>()
            .Distinct()
            .OrderBy(edge => edge.From.ToString(), StringComparer.Ordinal)
            .ThenBy(edge => edge.To.ToString(), StringComparer.Ordinal)
            .ToImmutableArray();
        var starts = all.SelectMany(app => app.Functions.SelectMany(f => StartsOf(app, f)))
            .OrderBy(start => start.Function.ToString(), StringComparer.Ordinal)
            .ToImmutableArray();
        var messages = all.SelectMany(app =>
                app.Functions.SelectMany(f =>
                    f.Sends.Select(to => new GraphMessage(Address(app, f), to))
                )
            )
            .Distinct()
            .OrderBy(message => message.From.ToString(), StringComparer.Ordinal)
            .ThenBy(message => message.To.ToString(), StringComparer.Ordinal)
            .ToImmutableArray();
        var gathers = all.SelectMany(GathersOf).ToImmutableArray();
        var next = edges
            .Select(edge => (edge.From, edge.To))
            .Concat(messages.Select(message => (message.From, message.To)))
            .Concat(gathers);
        var cycles = GraphCycles.Find(functions, next);
        return new FunctionGraph(functions, starts, edges, messages, cycles)
        {
            Splits =
            [
                .. from app in all
                from function in app.Functions
                where function.Split is not null
                select Address(app, function),
            ],
            Gathers = gathers,
        };
    }

    /// <summary>
    /// Returns the graph as JSON with the properties <c>functions</c>, <c>starts</c>, <c>edges</c>,
    /// <c>messages</c> and <c>cycles</c>.
    /// </summary>
    public ReadOnlyMemory<byte> ToJson() => ToJson([], [], []);

    /// <summary>Returns the graph as JSON, with the host's connections to other systems.</summary>
    internal ReadOnlyMemory<byte> ToJson(
        IEnumerable<GraphStart> sources,
        IReadOnlyList<(FunctionAddress Function, string Name)> sinks,
        ImmutableArray<FunctionAddress> workflows
    )
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            GraphJson.Write(json, this, sources, sinks, workflows);
        }

        return buffer.WrittenMemory;
    }

    /// <summary>Writes the graph as one JSON object.</summary>
    public void WriteTo(Utf8JsonWriter json)
    {
        ArgumentNullException.ThrowIfNull(json);
        GraphJson.Write(json, this, [], [], []);
    }

    private static FunctionAddress Address(AppManifest app, FunctionManifest function) =>
        new(app.Name, function.Name);

    private static IEnumerable<(FunctionAddress From, FunctionAddress To)> GathersOf(
        AppManifest app
    ) =>
        from function in app.Functions
        let source = function.Gather is { } gather ? app.Find(gather.From) : null
        where source is not null
        select (Address(app, source), Address(app, function));

    // The only messages of a function that splits or gathers are the parts of its runs.
    private static IEnumerable<GraphStart> StartsOf(AppManifest app, FunctionManifest function) =>
        GraphStart
            .Of(Address(app, function), function)
            .Where(start => !(function.IsStage && start.Kind == GraphStartKind.Message));

    private static ImmutableArray<KeyPatternGrant> GrantsOf(FunctionManifest function) =>
        function.Gather?.Output is { } output
            ? function.Kvs.Add(new(output, KeyOperations.Set))
            : function.Kvs;

    private static ImmutableArray<KeyTrigger> TriggersOf(FunctionManifest function) =>
        function.Split?.Key is { } key
            ? function.Triggers.Add(new(KeyTriggerKind.Set, key))
            : function.Triggers;

    private static IEnumerable<Writer> Writers(AppManifest app) =>
        from function in app.Functions
        from grant in GrantsOf(function)
        select new Writer(grant.Pattern.App ?? app.Name, Address(app, function), grant);

    private static IEnumerable<Reader> Readers(AppManifest app) =>
        from function in app.Functions
        from trigger in TriggersOf(function)
        select new Reader(trigger.Pattern.App ?? app.Name, Address(app, function), trigger);

    private static GraphEdge? Edge(Writer from, Reader to) =>
        CanTrigger(from.Grant, to.Trigger)
            ? new GraphEdge(
                from.Function,
                from.Grant.Pattern,
                to.Function,
                to.Trigger.Pattern,
                to.Trigger.Kind
            )
            : null;

    /// <summary>Returns whether a grant allows a change that a trigger on the same app watches.</summary>
    internal static bool CanTrigger(KeyPatternGrant grant, KeyTrigger trigger)
    {
        var needed =
            trigger.Kind == KeyTriggerKind.Delete ? KeyOperations.Delete : KeyOperations.Set;
        return grant.Operations.HasFlag(needed) && grant.Pattern.Intersects(trigger.Pattern);
    }

    private sealed record Writer(string Owner, FunctionAddress Function, KeyPatternGrant Grant);

    private sealed record Reader(string Owner, FunctionAddress Function, KeyTrigger Trigger);
}
