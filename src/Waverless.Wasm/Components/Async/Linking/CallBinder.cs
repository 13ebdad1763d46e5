using Waverless.Wasm.Components.Canonical;
using Waverless.Wasm.Components.Fusing;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Components.Parsing;

namespace Waverless.Wasm.Components.Async;

/// <summary>Turns the <c>canon</c> definitions of a component into its imports and exports.</summary>
internal sealed class CallBinder
{
    private readonly ModuleFuser _fuser;
    private readonly GuestTypes _types;
    private readonly Dictionary<GuestResource, WitResource> _resources = [];

    internal CallBinder(ModuleFuser fuser)
    {
        _fuser = fuser;
        _types = new(Resolve);
    }

    /// <summary>The parts that have been seen, with their indexes.</summary>
    internal OrderedDictionary<IndexSpaces, int> Parts { get; } = [];

    /// <summary>Returns the core types of a value, or of a pointer if there are too many.</summary>
    internal static string Flatten(WitType? type, int flatMax) =>
        type?.Flat.Length > flatMax ? "i" : type?.Flat ?? "";

    internal PartImport BindImport(object source) =>
        source switch
        {
            BuiltInFunction function => BuiltIns.Bind(
                function,
                _types.Convert(function.Type),
                Bind(function.Options)
            ),
            ResourceFunction function => Bind(function),
            _ => Bind((LoweredFunction)source),
        };

    internal PartExport BindExport(LiftedFunction function)
    {
        var signature = _types.Convert(function.Signature);
        var options = function.Options;
        var result = options.IsAsync ? "i" : Flatten(signature.Result, 1);
        var core = _fuser.Export(
            function.Core,
            $"{Flatten(signature.Parameters, WitType.FlatMax)}:{result}"
        );
        return new(Bind(options), signature, core!)
        {
            Callback = _fuser.Export(options.Callback, "iii:i"),
            PostReturn = _fuser.Export(options.PostReturn, $"{result}:"),
        };
    }

    /// <summary>Describes a core function without a result, such as a start function.</summary>
    internal PartExport BindPlain(
        IndexSpaces scope,
        FusedExport core,
        params WitType[] parameters
    ) => new(new(IndexOf(scope)), new(new(WitKind.Tuple, [], parameters), null), core);

    private static PartCall CallHost(
        WitFunction host,
        PartOptions options,
        WitSignature signature
    ) =>
        (part, slots) =>
        {
            var run = part.Run;
            var subtask = new Subtask(part, options, signature, slots);
            if (host.Call is { } call)
            {
                subtask.Return(call(run.Guest, subtask.Start().Items));
            }
            else
            {
                run.Calls.Start(subtask, host.AsyncCall!);
            }

            return subtask.Conclude();
        };

    private static PartCall CallPart(PartExport callee, PartOptions options) =>
        (part, slots) =>
        {
            var subtask = new Subtask(part, options, callee.Signature, slots);
            var called = new GuestTask(part.Run.Parts[callee.Options.Part], callee, subtask);
            subtask.Cancel = called.RequestCancellation;
            called.Start();
            return subtask.Conclude();
        };

    private int IndexOf(IndexSpaces scope)
    {
        Parts.TryAdd(scope, Parts.Count);
        return Parts[scope];
    }

    private PartOptions Bind(CanonicalOptions options)
    {
        FusedPart.Require(options.IsUtf8, "its strings are not UTF-8");
        return new(
            IndexOf(options.Scope!),
            _fuser.ExportMemory(options.Memory),
            _fuser.Export(options.Realloc, "iiii:i"),
            options.IsAsync
        );
    }

    private PartImport Bind(LoweredFunction function)
    {
        var options = Bind(function.Options);
        if (function.Target is ImportedFunction imported)
        {
            if (imported.Host is not { } host)
            {
                return new(
                    imported.Name,
                    options.Part,
                    null,
                    (_, _) => throw HostImport.Unserved(imported)
                );
            }

            var signature = _types.Convert(imported.Signature);
            return new(
                $"{host}",
                options.Part,
                CoreTypeOf(signature),
                CallHost(host, options, signature)
            );
        }

        var lifted = (LiftedFunction)function.Target;
        var name = Loading.ImportCheck.Shorten(lifted.Core.Name);
        if (_fuser.IsOfStub(lifted.Core))
        {
            return new(
                name,
                options.Part,
                null,
                (_, _) => throw new AbiException("the function is a stub")
            );
        }

        var callee = BindExport(lifted);
        return new(name, options.Part, CoreTypeOf(callee.Signature), CallPart(callee, options));

        string CoreTypeOf(WitSignature signature)
        {
            var parameters = Flatten(
                signature.Parameters,
                options.IsAsync ? Subtask.AsyncFlatMax : WitType.FlatMax
            );
            var result = signature.Result?.Flat ?? "";
            if (options.IsAsync)
            {
                return $"{parameters}{(result.Length > 0 ? "i" : "")}:i";
            }

            return result.Length > 1 ? $"{parameters}i:" : $"{parameters}:{result}";
        }
    }

    private PartImport Bind(ResourceFunction function)
    {
        var type = Resolve(function.Resource);
        var index = IndexOf(function.Scope!);
        if (function.Operation == ResourceOperation.Drop)
        {
            return new(
                "resource.drop",
                index,
                "i:",
                BuiltIns.Consume((owner, handle) => ResourceHandle.Drop(owner, type, handle))
            );
        }

        FusedPart.Require(
            (type as DefinedResource)?.Part == index,
            "a part creates or opens another's resource"
        );
        return function.Operation == ResourceOperation.New
            ? new(
                "resource.new",
                index,
                "i:i",
                (part, slots) => part.Handles.Add(type, new ResourceHandle((uint)slots[0].I32))
            )
            : new(
                "resource.rep",
                index,
                "i:i",
                (part, slots) =>
                    (uint)((ResourceHandle)part.Handles.Get(type, (uint)slots[0].I32)).Value
            )
            {
                StaysInPart = true,
            };
    }

    private WitResource Resolve(GuestResource resource)
    {
        if (resource is not { Host: null, Scope: { } scope })
        {
            return resource.Host ?? throw new NotFusableException("a resource type is not defined");
        }

        if (!_resources.TryGetValue(resource, out var defined))
        {
            // A stub creates no resources.
            var hasDestructor = resource.Destructor is { } function && !_fuser.IsOfStub(function);
            var destructor = hasDestructor ? _fuser.Export(resource.Destructor, "i:") : null;
            _resources[resource] = defined = new DefinedResource(IndexOf(scope))
            {
                Destructor = destructor is null
                    ? null
                    : BindPlain(scope, destructor, WitType.Primitive(WitKind.U32)),
            };
        }

        return defined;
    }
}
