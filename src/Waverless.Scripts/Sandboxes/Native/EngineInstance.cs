using System.Runtime.InteropServices;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;

namespace Waverless.Scripts.Sandboxes;

/// <summary>A Wasmtime instance with its memory, which serves one sandbox after another.</summary>
internal sealed unsafe class EngineInstance : IDisposable
{
    private static readonly byte[] MemoryName = InstanceLimits.NameOf(EngineRewriter.MemoryExport);
    private static readonly byte[] RefusedName = InstanceLimits.NameOf(GrowthGuard.RefusedExport);

    private readonly EngineModule _module;
    private readonly FunctionHandle[] _functions;
    private readonly GlobalHandle[] _globals;
    private GCHandle<EngineInstance> _self;
    private nint _store;
    private nint _context;
    private InstanceHandle _instance;
    private MemoryHandle _memory;
    private ExternHandle _refusals;

    public EngineInstance(EngineModule module, BaseMemory basis)
    {
        _module = module;
        _functions = new FunctionHandle[module.Functions.Count];
        _globals = new GlobalHandle[module.Globals.Length];
        Memory = new(basis);
        _self = new(this);
    }

    public LinearMemory Memory { get; }

    /// <summary>Size of the memory that Wasmtime has been given.</summary>
    public long VisibleBytes { get; set; }

    /// <summary>Null while the instance is idle.</summary>
    public Sandbox? Owner { get; set; }

    /// <summary>Whether a stack at the start of the memory has grown below address 0.</summary>
    public bool HasStackOverflowed =>
        _module.StackPointer >= 0 && (int)GetGlobal(_module.StackPointer).I64 < 1_024;

    /// <summary>Replaces all state with that of an image.</summary>
    public void Restore(ImagePages image)
    {
        // Wasmtime cannot shrink a memory, and only a new instance has the initial globals.
        if (VisibleBytes > image.MemoryBytes || image.Globals.Length != _globals.Length)
        {
            DeleteStore();
        }

        Memory.Restore(image);
        if (_store == 0)
        {
            Instantiate();
        }

        if (!TryGrow(image.MemoryBytes))
        {
            throw LinearMemory.Exhausted();
        }

        var values = image.Globals;
        for (var index = 0; index < values.Length; index++)
        {
            var (global, value) = (_globals[index], GetGlobal(index) with { I64 = values[index] });
            NativeWasmException.ThrowIfError(InstanceNative.SetGlobal(_context, &global, &value));
        }

        TakeRefusal();
    }

    public ImagePages Capture(ReadOnlySpan<byte> metadata)
    {
        var values = new long[_globals.Length];
        for (var index = 0; index < values.Length; index++)
        {
            var value = GetGlobal(index);
            values[index] = (WasmValueKind)value.Kind is WasmValueKind.I32 or WasmValueKind.F32
                ? (uint)value.I64
                : value.I64;
        }

        return Memory.Capture(values, metadata);
    }

    /// <summary>Returns whether a <c>memory.grow</c> has failed since the last call.</summary>
    public bool TakeRefusal() => InstanceLimits.TakeRefusal(_context, _refusals) != 0;

    public bool TryGrow(long bytes)
    {
        if (bytes <= VisibleBytes)
        {
            return true;
        }

        var (memory, before) = (_memory, 0UL);
        var pages = ((bytes - VisibleBytes - 1) / SizeLimits.PageBytes) + 1;
        var error = MemoryNative.Grow(_context, &memory, (ulong)pages, &before);
        if (error != 0)
        {
            TrapNative.DeleteError(error);
        }

        return error == 0;
    }

    /// <summary>Calls a function. Returns null if the call succeeded.</summary>
    public NativeFailure? Call(SandboxFunction function, Span<RawValue> values)
    {
        var handle = _functions[function.Index];
        if (handle.StoreId == 0)
        {
            handle = _functions[function.Index] = Find(function.Utf8Name).Function;
        }

        fixed (RawValue* slots = values)
        {
            nint trap = 0;
            var error = InstanceNative.Call(_context, &handle, slots, (nuint)values.Length, &trap);
            return error == 0 && trap == 0 ? null : NativeFailure.Take(error, trap);
        }
    }

    public void Dispose()
    {
        DeleteStore();
        Memory.Dispose();
        _self.Dispose();
    }

    private void DeleteStore()
    {
        if (_store != 0)
        {
            StoreNative.Delete(_store);
            _store = _context = 0;
            Array.Clear(_functions);
        }
    }

    private void Instantiate()
    {
        var state = GCHandle<EngineInstance>.ToIntPtr(_self);
        _store = StoreNative.New(NativeEngine.Instance.Pointer, state, 0);
        _context = StoreNative.Context(_store);

        // Wasmtime can initialize an instance with compiled code, which must not be interrupted.
        StoreNative.SetEpochDeadline(_context, uint.MaxValue);
        InstanceHandle instance;
        nint trap = 0;
        NativeCallbacks.Creating = state;
        var error = InstanceNative.Instantiate(_module.Prelinked, _context, &instance, &trap);
        NativeCallbacks.Creating = 0;
        if (error != 0 || trap != 0)
        {
            throw new NativeWasmException(NativeFailure.Take(error, trap));
        }

        StoreNative.OnEpochDeadline(_store, &NativeCallbacks.OnEpoch, state, 0);
        StoreNative.SetEpochDeadline(_context, 1);
        _instance = instance;
        (_memory, _refusals) = (Find(MemoryName).Memory, Find(RefusedName));
        for (var index = 0; index < _globals.Length; index++)
        {
            _globals[index] = Find(_module.Globals[index]).Global;
        }
    }

    private TypedValue GetGlobal(int index)
    {
        var (global, value) = (_globals[index], default(TypedValue));
        InstanceNative.GetGlobal(_context, &global, &value);
        return value;
    }

    private ExternHandle Find(byte[] export)
    {
        var (instance, found) = (_instance, default(ExternHandle));
        fixed (byte* name = export)
        {
            return
                InstanceNative.Export(_context, &instance, name, (nuint)export.Length, &found)
                == NativeBool.True
                ? found
                : throw new InvalidOperationException(
                    "An export of the compiled script engine is missing."
                );
        }
    }
}
