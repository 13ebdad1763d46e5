using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Simulation;

/// <summary>Code of a test function.</summary>
internal delegate ValueTask<InvocationResult> Script(ScriptCall call);

/// <summary>An app whose functions are delegates.</summary>
internal sealed class TestApp(string name)
{
    private readonly List<FunctionManifest> _functions = [];

    public string Name => name;

    public Dictionary<string, Script> Scripts { get; } = new(StringComparer.Ordinal);

    /// <summary>Version of the code. Null if only the manifest identifies the app's version.</summary>
    public string? Code { get; set; }

    public int Partitions { get; set; } = 1;

    public bool IsKeyed { get; set; }

    /// <summary>Value of <c>scheduler</c> in the manifest.</summary>
    public string? Scheduler { get; set; }

    public TimeSpan? Drain { get; init; }

    public List<AppShare> Shares { get; } = [];

    public FunctionLimits Limits { get; set; } = FunctionLimits.Default;

    public AppManifest Manifest =>
        new()
        {
            Name = name,
            Functions = [.. _functions],
            Partitions = Partitions,
            IsKeyed = IsKeyed,
            Shares = [.. Shares],
            Limits = Limits,
            Scheduler = Scheduler,
            Drain = Drain,
        };

    /// <summary>
    /// Adds a function. The first placeholder of its key patterns determines the partition.
    /// </summary>
    public TestApp Answers(string function, Action<FunctionBuilder>? declare, Script script)
    {
        var builder = new FunctionBuilder(new FunctionAddress(name, function));
        declare?.Invoke(builder);
        var manifest = builder.Build();
        manifest = manifest with { Kvs = [.. manifest.Kvs.Select(WithLine)] };
        if (Partitions > 1)
        {
            manifest = manifest with { Kvs = [.. manifest.Kvs.Select(ByFirstPlaceholder)] };
        }

        _functions.Add(manifest);
        Scripts.Add(function, script);
        return this;
    }

    public TestApp Function(
        string function,
        Action<FunctionBuilder>? declare,
        Func<ScriptCall, Task> script
    ) =>
        Answers(
            function,
            declare,
            async call =>
            {
                await script(call);
                return InvocationResult.Completed();
            }
        );

    public TestApp Share(string app, string pattern, KeyOperations operations)
    {
        Shares.Add(new AppShare(app, KeyPattern.Parse(pattern), operations));
        return this;
    }

    /// <summary>Changes the manifest of a function.</summary>
    public TestApp With(string function, Func<FunctionManifest, FunctionManifest> change)
    {
        var index = _functions.FindIndex(manifest => manifest.Name == function);
        _functions[index] = change(_functions[index]);
        return this;
    }

    /// <summary>Sets the nodes on which a function may run.</summary>
    public TestApp On(string function, FunctionAffinity affinity) =>
        With(function, manifest => manifest with { Affinity = affinity });

    public void Remove(string function)
    {
        _functions.RemoveAll(manifest => manifest.Name == function);
        Scripts.Remove(function);
    }

    /// <summary>Sets the line number of the n-th grant to n.</summary>
    private static KeyPatternGrant WithLine(KeyPatternGrant grant, int index) =>
        grant with
        {
            Line = index + 1,
        };

    private static KeyPatternGrant ByFirstPlaceholder(KeyPatternGrant grant) =>
        grant.Pattern.PlaceholderCount > 0 ? grant with { PartitionPlaceholder = 0 } : grant;
}
