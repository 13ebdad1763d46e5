namespace Waverless.Tidy;

/// <summary>A cycle is a set of types in which each type uses all others, directly or indirectly.</summary>
public sealed class CycleTests
{
    private const int TypesMax = 12;

    /// <summary>The larger cycles, each by one of its types. They must not grow.</summary>
    private static readonly Dictionary<string, int> Larger = new()
    {
        ["FunctionBuilder"] = 17,
        ["ComponentParser"] = 17,
        ["Limiter"] = 18,
        ["SandboxEngine"] = 18,
        ["FunctionEndpoint"] = 21,
        ["ScriptContext"] = 22,
        ["DeployedApp"] = 27,
        ["GuestTask"] = 27,
        ["FunctionContext"] = 28,
        ["FunctionQueue"] = 43,
        ["GuestContext"] = 90,
    };

    [FullRunFact]
    public void Cycles_have_at_most_twelve_types_apart_from_the_listed_ones()
    {
        var uses = TypeTests
            .Types()
            .Select(type => type.Assembly)
            .Distinct()
            .SelectMany(TypeGraph.Of)
            .ToDictionary();
        var tooLarge = string.Join(
            '\n',
            from cycle in TypeGraph.CyclesOf(uses)
            where cycle.Count > cycle.Max(type => Larger.GetValueOrDefault(type.Name, TypesMax))
            // The messages that are generated from one .proto file share a descriptor.
            where !cycle.Exists(typeof(Google.Protobuf.IMessage).IsAssignableFrom)
            select $"{cycle.Count}: {string.Join(", ", cycle.Select(type => type.Name).Order())}"
        );
        Assert.True(tooLarge.Length == 0, $"Too many types depend on each other:\n{tooLarge}");
    }

    [Fact]
    public void Cycles_are_found_through_lambdas_and_type_arguments()
    {
        var cycles = TypeGraph.CyclesOf(TypeGraph.Of(typeof(CycleTests).Assembly));
        var found = Assert.Single(cycles, cycle => cycle.Contains(typeof(CycleTests)));
        Assert.Equal(
            [nameof(CycleExample), nameof(CycleTests)],
            found.Select(type => type.Name).Order()
        );
        Assert.IsType<List<CycleTests[]>>(CycleExample.Create());
    }
}

internal static class CycleExample
{
    public static Func<object> Create => () => new List<CycleTests[]>();
}
