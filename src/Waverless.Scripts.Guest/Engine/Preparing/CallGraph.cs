using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Waverless.Scripts.Engine;

/// <summary>
/// Translates the methods that a script is likely to call, without running them. Otherwise, every call would
/// translate them again. A method that is missed only costs time.
/// </summary>
/// <remarks>
/// Follows direct calls breadth first, and matches virtual calls with the types that the code creates.
/// </remarks>
internal sealed class CallGraph
{
    private const int MethodsMax = 3_000;

    /// <summary>Longest chain of library methods that the warm-up has not run.</summary>
    private const int DistanceMax = 4;

    /// <summary>Definitions of the methods that the warm-up has run.</summary>
    private static readonly HashSet<int> Warm = [];
    private static readonly Dictionary<int, List<VirtualCall>> WarmCalls = [];
    private static readonly int LinqImage = ImageOf(typeof(Enumerable).Assembly);
    private static readonly int JsonImage = ImageOf(typeof(JsonSerializer).Assembly);

    private readonly Queue<(MonoMethod Method, int Distance)> _open = [];
    private readonly Dictionary<int, List<VirtualCall>> _calls = [];
    private readonly Dictionary<int, List<MonoClass>> _instances = [];
    private readonly HashSet<int> _seen = [];
    private readonly HashSet<int> _statics = [];
    private readonly List<MonoMethod> _withheld = [];
    private bool _isSurvey;
    private int _distance;
    private int _translated;

    /// <summary>Null if no JSON contracts are prepared.</summary>
    public JsonContracts? Contracts { get; init; }

    public static int ImageOf(Assembly assembly) =>
        Unsafe.BitCast<ModuleHandle, int>(assembly.ManifestModule.ModuleHandle);

    /// <summary>Records the methods that have run so far, and their virtual calls.</summary>
    public static void Survey()
    {
        var graph = new CallGraph { _isSurvey = true };
        foreach (var method in MonoMethod.FindUnvisited())
        {
            method.IsVisited = true;
            Warm.Add(method.Definition);
            Instructions.Read(method, graph);
        }

        foreach (var (owner, calls) in graph._calls)
        {
            // LINQ has an iterator for each pair of operators, and the warm-up runs only some of them.
            var distance = DistanceMax - (new MonoClass(owner).Image == LinqImage ? 1 : 0);
            ListOf(WarmCalls, owner)
                .AddRange(calls.Select(call => call with { Distance = distance }));
        }
    }

    /// <summary>
    /// Follows the added calls, and the calls of all methods that have run since the survey.
    /// </summary>
    public void Translate()
    {
        do
        {
            // Constructors that reflection has called, and emitted methods, are in no other method's code.
            _distance = 1;
            foreach (var method in MonoMethod.FindUnvisited())
            {
                method.IsVisited = true;
                if (method.Name.SequenceEqual(".ctor"u8))
                {
                    AddInstance(method.Class);
                }
                else if (method.IsWrapper)
                {
                    Instructions.Read(method, this);
                }
            }

            if (_open.Count == 0 && Contracts?.HasWork != true)
            {
                return;
            }

            while (_translated < MethodsMax && _open.TryDequeue(out var next))
            {
                _distance = next.Distance;
                Visit(next.Method);
            }

            Contracts?.Create();
        } while (_translated < MethodsMax);
    }

    /// <summary>Makes the script's translated methods runnable.</summary>
    public void Release()
    {
        foreach (var methods in _withheld.GroupBy(method => method.Class.Address))
        {
            // Mono runs a static constructor when it translates a method of the type, or at the first access
            // of an ordinary static field. Types that need the former are translated again in each call.
            var type = new MonoClass(methods.Key).Type;
            var isLazy =
                type.TypeInitializer is null
                || (
                    type.Attributes.HasFlag(TypeAttributes.BeforeFieldInit)
                    && !type.GetFields(Mono.Declared)
                        .Any(one => one.IsDefined(typeof(ThreadStaticAttribute)))
                );
            foreach (var method in methods)
            {
                method.IsTranslated = isLazy;
            }
        }
    }

    public void AddCall(MonoMethod method) => AddCall(method, _distance);

    public void AddVirtualCall(MonoMethod method, int? slot)
    {
        // Few scripts serialize to streams, and that code is large.
        var isRare =
            _isSurvey && method.Class.Image == JsonImage && method.Name.EndsWith("Async"u8);
        if (isRare || !_seen.Add(method.Address))
        {
            return;
        }

        var call = new VirtualCall(method, slot, _distance);
        ListOf(_calls, method.Class.Address).Add(call);
        foreach (var type in ListOf(_instances, method.Class.Address))
        {
            Resolve(call, type);
        }
    }

    public void AddInstance(MonoClass type)
    {
        if (
            _isSurvey
            || !_seen.Add(type.Address)
            || IsForErrors(type)
            || type.Table == 0
            || type.Type.IsAbstract
        )
        {
            return;
        }

        Contracts?.AddInstance(type);
        for (var parent = type; parent.Address != 0; parent = parent.Parent)
        {
            AddImplementation(parent.Address, type);
        }

        foreach (var contract in type.Interfaces)
        {
            AddImplementation(contract, type);
        }
    }

    public void AddStatics(MonoClass type)
    {
        if (_isSurvey || !_statics.Add(type.Address))
        {
            return;
        }

        if (Mono.Call(MonoFunction.mono_class_get_cctor, type.Address) is not 0 and var constructor)
        {
            // Translating the static constructor of a library's type also runs it.
            AddCall(MonoMethod.FromMetadata(constructor));
            if (type.IsGuarded)
            {
                var caller = Mono.Call(
                    MonoFunction.mono_marshal_get_runtime_invoke_full,
                    constructor,
                    0,
                    1
                );
                MonoMethod.FromMetadata(caller).Translate();
            }
        }

        if (
            !type.IsGuarded
            && (
                type.Name.SequenceEqual("EqualityComparer`1"u8)
                || type.Name.SequenceEqual("Comparer`1"u8)
            )
        )
        {
            // The first use creates the default comparer by reflection.
            _ = type.Type.GetProperty("Default")?.GetValue(null);
        }
    }

    private static List<T> ListOf<T>(Dictionary<int, List<T>> lists, int key) =>
        lists.TryGetValue(key, out var list) ? list : lists[key] = [];

    private static bool IsForErrors(MonoClass type) =>
        !type.IsGuarded
        && type.Name is var name
        && (
            name.EndsWith("Exception"u8)
            || name.StartsWith("Throw"u8)
            || name.SequenceEqual("SR"u8)
            || name.EndsWith("EventSource"u8)
        );

    private void AddCall(MonoMethod method, int distance)
    {
        if (_isSurvey || method.IsVisited || method.IsAbstract)
        {
            return;
        }

        var type = method.Class;
        if (type.IsGuarded)
        {
            distance = 0;
        }
        else if (!Warm.Contains(method.Definition))
        {
            // Most of the serializer's generic code is for features that a given contract does not use.
            distance += type.Image == JsonImage && method.IsGeneric ? DistanceMax : 1;
            if (distance > DistanceMax || IsForErrors(type))
            {
                return;
            }
        }

        method.IsVisited = true;
        _open.Enqueue((method, distance));
    }

    private void AddImplementation(int owner, MonoClass type)
    {
        ListOf(_instances, owner).Add(type);
        foreach (var call in ListOf(_calls, owner))
        {
            Resolve(call, type);
        }

        if (WarmCalls.TryGetValue(owner, out var calls))
        {
            foreach (var call in calls)
            {
                Resolve(call, type);
            }
        }
    }

    private void Resolve(VirtualCall call, MonoClass type)
    {
        // The fast variant also fills the interpreter's dispatch table.
        var target = call.Slot is { } slot
            ? Mono.Call(MonoFunction.get_virtual_method_fast, call.Method.Address, type.Table, slot)
            : Mono.Call(MonoFunction.get_virtual_method, call.Method.Address, type.Table);
        AddCall(new(target), call.Distance);
    }

    private void Visit(MonoMethod method)
    {
        _translated++;
        if (!method.Translate())
        {
            return;
        }

        if (method.Class.IsGuarded && !method.IsWrapper)
        {
            // An attempt to run the method now leads to another translation, which the guard stops.
            method.IsTranslated = false;
            _withheld.Add(method);
            AddStatics(method.Class);
        }

        Contracts?.AddCall(method);
        Instructions.Read(method, this);
    }

    private sealed record VirtualCall(MonoMethod Method, int? Slot, int Distance);
}
