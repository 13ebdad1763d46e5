using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;

namespace Waverless.Scripts.Sandboxes;

/// <summary>The machine code of a script engine, which lives as long as the process. Thread-safe.</summary>
internal sealed class EngineModule
{
    private static readonly ConcurrentDictionary<string, EngineModule> Loaded = new();

    private readonly byte[] _hash;
    private readonly Lock _compiling = new();
    private volatile nint _prelinked;

    private EngineModule(WasmModule source, string key)
    {
        (Source, Key, _hash) = (source, key, SHA256.HashData(Encoding.UTF8.GetBytes(key)));
        Imports = [.. source.Shape.Imports.Distinct()];
        int[] globals = [.. EngineRewriter.MutableGlobals(source)];
        Globals =
        [
            .. globals.Select(index => InstanceLimits.NameOf(EngineRewriter.GlobalExport(index))),
        ];
        StackPointer = source.Shape.Find("__stack_pointer")
            is { Kind: ExternTypeKind.Global } pointer
            ? Array.IndexOf(globals, pointer.Index)
            : -1;
        foreach (var export in source.Shape.Exports.Where(export => export.Signature is not null))
        {
            Add(export.Name, export.Signature!);
        }

        foreach (var signature in EngineRewriter.TableSignatures(source))
        {
            Add(
                ModuleEditor.Reserved + EngineRewriter.TableExport(signature),
                FunctionSignature.Parse("i" + signature)
            );
        }

        void Add(string name, FunctionSignature signature) =>
            Functions[name] = new(this, Functions.Count, name, signature);
    }

    public WasmModule Source { get; }

    /// <summary>Identifies the code in caches.</summary>
    public string Key { get; }

    public ModuleImport[] Imports { get; }

    public Dictionary<string, SandboxFunction> Functions { get; } = [];

    /// <summary>Export names of the mutable globals.</summary>
    public byte[][] Globals { get; }

    /// <summary>Position of the exported stack pointer in <see cref="Globals"/>. -1 for none.</summary>
    public int StackPointer { get; }

    public nint Prelinked => _prelinked;

    public static EngineModule Of(ReadOnlyMemory<byte> wasm) =>
        Loaded.GetOrAdd(
            $"{Convert.ToHexString(SHA256.HashData(wasm.Span))} {EngineRewriter.Version} "
                + NativeEngine.Plan.SlotBytes,
            key => new(WasmModule.Read(wasm), key)
        );

    /// <summary>Loads cached code. Returns false if there is none, or another thread is busy.</summary>
    public bool TryLoad(ModuleCache cache)
    {
        if (_compiling.TryEnter())
        {
            try
            {
                using var module = _prelinked == 0 ? cache.Find(_hash, Source.Shape) : null;
                if (module is not null)
                {
                    Link(module);
                }
            }
            finally
            {
                _compiling.Exit();
            }
        }

        return _prelinked != 0;
    }

    /// <summary>Blocks until the module has code.</summary>
    public EngineModule Compile(ModuleCache cache)
    {
        lock (_compiling)
        {
            if (!TryLoad(cache))
            {
                using var module = CompiledModule.Compile(
                    cache.Engine,
                    EngineRewriter.Apply(Source).Span,
                    Source.Shape
                );
                cache.Add(_hash, module);
                Link(module);
            }

            return this;
        }
    }

    private unsafe void Link(CompiledModule module)
    {
        using var linker = HostLinker.CreateEmpty(NativeEngine.Instance.Pointer);
        foreach (var (index, import) in Imports.Index())
        {
            linker.Define(
                (import.Module, import.Name, import.Signature!),
                &NativeCallbacks.CallImport,
                index,
                free: null
            );
        }

        nint prelinked;
        NativeWasmException.ThrowIfError(
            LinkerNative.Prelink(linker.Pointer, module.Pointer, &prelinked)
        );
        _prelinked = prelinked;
    }
}
