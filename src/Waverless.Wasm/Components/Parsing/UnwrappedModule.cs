using Waverless.Apps;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Components.Interfaces.Spin;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Modules;

namespace Waverless.Wasm.Components.Parsing;

/// <summary>A core module with the canonical ABI, which Spin would wrap in a component.</summary>
/// <remarks>The module needs no adapter, because the node serves WASI preview 1 itself.</remarks>
internal sealed class UnwrappedModule
{
    private const string Drop = "[resource-drop]";
    private const int ImportsMax = 4_096;
    private const int HandlersMax = 64;

    private readonly WitWorld _world;
    private readonly CoreInstance _instance;
    private readonly Dictionary<(string Interface, string Member), object> _declared = [];

    /// <exception cref="NotSupportedException">The module lacks the types of its interfaces.</exception>
    internal UnwrappedModule(WasmModule module, WitWorld world)
    {
        (Shape, _world) = (module.Shape, world);
        ComponentParser.Limit(Shape.Imports.Length, ImportsMax, "imports");
        ComponentParser.Limit(Shape.Exports.Count(IsHandler), HandlersMax, "handlers");
        _instance = new(module.Bytes, [], new(null));
        foreach (var (name, members) in ComponentParser.ParseWorlds(module))
        {
            foreach (var (member, item) in members)
            {
                (item as GuestResource)?.Bind(world.Find(name), member);
                _declared.TryAdd((name, member), item);
            }
        }

        var options = new CanonicalOptions(
            IsUtf8: true,
            Find(ModuleInspector.MemoryExport),
            Find("cabi_realloc") ?? Find("canonical_abi_realloc"),
            PostReturn: null
        );
        foreach (var import in Shape.Imports.Where(IsCanonical).Distinct())
        {
            Imports.Add((import, AddImport(import, options)));
        }

        foreach (var export in Shape.Exports.Where(IsHandler))
        {
            var (name, member) = Split(export);
            if (name.StartsWith('['))
            {
                throw NeedsWrapping();
            }

            var members = MembersOf(Graph.Exports, name);
            if (world.Find(name) is not null && Describe(name, member) is ImportedFunction function)
            {
                members[member] = new LiftedFunction(
                    new(_instance, export.Name),
                    options with
                    {
                        PostReturn = Find($"cabi_post_{export.Name}"),
                    },
                    function.Signature
                );
            }
        }
    }

    internal ModuleShape Shape { get; }

    internal ComponentGraph Graph { get; } = new();

    /// <summary>Each source is a <see cref="LoweredFunction"/> or a <see cref="ResourceFunction"/>.</summary>
    internal List<(ModuleImport Import, object Source)> Imports { get; } = [];

    /// <summary>Whether a module has a handler, and its manifest asks for no other export.</summary>
    internal static bool IsMeant(AppManifest manifest, ModuleShape shape) =>
        shape.Exports.Any(IsHandler)
        && !manifest.Functions.All(function =>
            (
                shape.FindFunction(function.Name) is { } export
                && !IsHandler(export)
                && !ModuleInspector.IsMain(export)
            ) || function.Http.Any(trigger => trigger.IsCgi)
        );

    internal static bool IsCanonical(ModuleImport import) =>
        import.Signature is { } signature
        && !signature.Parameters.Concat(signature.Results).Contains(WasmValueKind.Other)
        && SpinNames.OfImport(import).Interface.Contains(':', StringComparison.Ordinal);

    private static bool IsHandler(ModuleExport export) =>
        export.Signature is not null
        && Split(export).Interface.Split(':')
            is ["wasi" or "[async-lift]wasi" or "fermyon" or "spin" or "waverless", _];

    private static (string Interface, string Member) Split(ModuleExport export) =>
        SpinNames.OfExport(export.Name).Split('#') is [var name, var member]
            ? (name, member)
            : ("", "");

    private static ItemSet MembersOf(ItemSet interfaces, string name)
    {
        ComponentParser.LimitName(name);
        interfaces.TryAdd(name, new ItemSet());
        return (ItemSet)interfaces[name];
    }

    private CoreExport? Find(string name) => Shape.Find(name) is null ? null : new(_instance, name);

    private object AddImport(ModuleImport import, CanonicalOptions options)
    {
        var (name, member) = SpinNames.OfImport(import);
        ComponentParser.LimitName(member);
        var isDrop = member.StartsWith(Drop, StringComparison.Ordinal);
        member = isDrop ? member[Drop.Length..] : member;
        var members = MembersOf(Graph.Imports, name);
        members.TryAdd(member, Describe(name, member));
        switch (members[member])
        {
            case GuestResource resource when isDrop:
                return new ResourceFunction(resource, ResourceOperation.Drop);
            case ImportedFunction function when !isDrop:
                function.IsUsed = true;
                return new LoweredFunction(function, options);
            default:
                throw Undeclared(name, member);
        }
    }

    private object Describe(string name, string member)
    {
        if (_declared.TryGetValue((name, member), out var item))
        {
            return item is ImportedFunction { Signature.NeedsAsyncAbi: true }
                ? throw NeedsWrapping()
                : item;
        }

        // Core types do not distinguish a function's versions, but Spin's first interfaces have only one.
        if (!SpinNames.IsFirstVersion(name))
        {
            throw Undeclared(name, member);
        }

        var host = _world.Find(name) ?? new(_world, name);
        var text =
            host.Functions.Find(function => function.Name == member)?.Text
            ?? host.Entries.Find(entry => entry.Function == member)?.Signature;
        var (parameters, result) = new WitParser(host, text ?? "()").ReadSignature();
        return new ImportedFunction(new(Copy(parameters)!, Copy(result)));

        static GuestType? Copy(WitType? type) =>
            type is null ? null : new(type.Kind, type.Names, Array.ConvertAll(type.Items, Copy));
    }

    private static NotSupportedException NeedsWrapping() =>
        new(
            "it is a core module that uses WASI 0.3, which the node runs only in components. Wrap it with "
                + "'jco new app.wasm --wasi-reactor -o app.wasm'."
        );

    private static NotSupportedException Undeclared(string name, string member) =>
        name.Contains("@0.3.", StringComparison.Ordinal)
            ? NeedsWrapping()
            : new(
                $"it uses {ImportCheck.Shorten($"{name}#{member}")}, but no 'component-type' section has its "
                    + "type. Deploy the file as 'spin build' or the compiler wrote it, without stripping "
                    + "sections, or add the types with 'jco embed app.wasm --wit wit -o app.wasm'."
            );
}
