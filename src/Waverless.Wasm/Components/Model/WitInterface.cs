using Waverless.Runtime;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Model;

/// <summary>An interface that components import or export. Immutable after its declaration.</summary>
/// <remarks>
/// Types and signatures are written as in WIT. The names of fields, cases and flags must be exact. The names
/// of parameters are optional, and the names of types are free.
/// </remarks>
internal sealed class WitInterface(WitWorld world, string name)
{
    private readonly Dictionary<string, Lazy<WitType>> _types = new(StringComparer.Ordinal);

    /// <summary>The name without a version, such as <c>wasi:io/streams</c>.</summary>
    internal string Name => name;

    internal List<WitFunction> Functions { get; } = [];

    internal List<ComponentEntry> Entries { get; } = [];

    /// <summary>Adds the traits of an app that imports the interface. Null if there are none.</summary>
    internal Func<AppTraits, AppTraits>? AddTraits { get; set; }

    /// <summary>Takes types from another interface, as <c>error</c> or <c>error as io-error</c>.</summary>
    /// <remarks>A source without a version is the first version in the world.</remarks>
    internal void Use(string source, params ReadOnlySpan<string> types)
    {
        foreach (var type in types)
        {
            var names = type.Split(" as ");
            _types.Add(
                names[^1],
                new(() => new WitParser(world[source], names[0]).ReadWholeType())
            );
        }
    }

    /// <summary>Names a type. Types can be declared in any order.</summary>
    /// <param name="type">Name of the type.</param>
    /// <param name="definition">
    /// Such as <c>list&lt;u8&gt;</c>, <c>record { a: u32 }</c>, <c>variant { a, b(string) }</c>,
    /// <c>enum { a, b }</c> or <c>flags { a, b }</c>.
    /// </param>
    internal void Type(string type, string definition) =>
        _types.Add(type, new(() => new WitParser(this, definition).ReadWholeType()));

    /// <summary>Declares a resource. <paramref name="onDrop"/> runs if the guest drops a handle.</summary>
    internal WitResource<T> Resource<T>(string type, Action<GuestContext, T>? onDrop = null)
        where T : class
    {
        var resource = new WitResource<T>(this, type, onDrop);
        _types.Add(type, new(new WitType(WitKind.Own, [], [], resource)));
        return resource;
    }

    /// <summary>Declares a host function, with a signature such as <c>(len: u64) -> string</c>.</summary>
    /// <remarks>
    /// If versions of the interface differ in a function's type, declare the function once for each type. A
    /// function that is not declared can be imported, but a call fails the invocation.
    /// </remarks>
    internal void Function(string function, string signature, WitCall call) =>
        Functions.Add(new WitFunction(this, function, signature, call));

    /// <summary>Declares a host function that waits, with a signature such as <c>async (u64)</c>.</summary>
    /// <remarks>An <c>async</c> function that never waits can use <see cref="Function"/>.</remarks>
    internal void AsyncFunction(string function, string signature, WitAsyncCall call) =>
        Functions.Add(new WitFunction(this, function, signature, call: null) { AsyncCall = call });

    /// <summary>Declares a function that guests export and the node calls.</summary>
    internal void Export(ComponentEntry entry) => Entries.Add(entry);

    /// <summary>Returns the implementation of the first declaration of a function.</summary>
    internal WitCall CallOf(string function) => Functions.Find(one => one.Name == function)!.Call!;

    internal WitType? FindType(string type) => _types.GetValueOrDefault(type)?.Value;
}
