using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;

namespace Waverless.Scripts.Engine;

/// <summary>Loads and prepares the script of this sandbox. Runs none of the script's code.</summary>
internal static class ScriptLoader
{
    private static readonly List<Assembly> Assemblies = [];
    private static ModuleHandle[] _modules = [typeof(ScriptLoader).Module.ModuleHandle];

    public static BoundFunction[] Functions { get; private set; } = [];

    public static bool IsOwn(Type? type) =>
        type is not null
        && (
            Assemblies.Contains(type.Assembly)
            || (type.DeclaringType ?? type) == typeof(SampleScript)
        );

    /// <summary>Loads an assembly. The first one has the functions.</summary>
    public static void Add(byte[] image, byte[] symbols)
    {
        var assembly = AssemblyLoadContext.Default.LoadFromStream(
            new MemoryStream(image),
            symbols.Length > 0 ? new MemoryStream(symbols) : null
        );
        Mono.At(CallGraph.ImageOf(assembly)) |= MonoPatch.GuardBit | MonoPatch.ScriptBit;
        Assemblies.Add(assembly);
    }

    public static void Prepare(int[] tokens, Preparation preparation)
    {
        var module = Assemblies[0].ManifestModule;
        KeepFrames(module.GetTypes());
        Bind(tokens.Select(token => (MethodInfo)module.ResolveMethod(token)!), preparation);
        _modules = [.. Assemblies.Select(one => one.ManifestModule.ModuleHandle)];
        foreach (var assembly in Assemblies)
        {
            Mono.At(CallGraph.ImageOf(assembly)) &= ~MonoPatch.GuardBit;
        }
    }

    public static void Bind(IEnumerable<MethodInfo> methods, Preparation preparation)
    {
        // The warm-up loads no assembly.
        var isValidated = Assemblies is [] || Assemblies.Exists(InputValidator.IsUsedBy);
        Functions = [.. methods.Select(method => new BoundFunction(method, isValidated))];
        if (preparation == Preparation.Load)
        {
            return;
        }

        var graph = new CallGraph
        {
            Contracts = preparation == Preparation.MethodsAndJson ? new() : null,
        };
        foreach (var type in Functions.SelectMany(function => function.JsonTypes))
        {
            graph.Contracts?.Add(type);
        }

        graph.Contracts?.Create();
        foreach (var function in graph.Contracts is null ? [] : Functions)
        {
            function.Validator?.Prepare();
        }

        graph.Translate();
        graph.Release();
    }

    /// <summary>Runs module initializers, which methods that are already translated do not trigger.</summary>
    public static void Initialize()
    {
        for (var index = _modules.Length - 1; index >= 0; index--)
        {
            RuntimeHelpers.RunModuleConstructor(_modules[index]);
        }
    }

    /// <summary>
    /// Prevents the inlining of the script's methods, which would hide them in stack traces.
    /// </summary>
    public static void KeepFrames(Type[] types)
    {
        foreach (var method in types.SelectMany(type => type.GetMethods(Mono.Declared)))
        {
            if (!method.IsSpecialName)
            {
                MonoMethod.ForbidInlining((int)method.MethodHandle.Value);
            }
        }
    }
}
