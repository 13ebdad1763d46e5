using Microsoft.Win32.SafeHandles;
using Waverless.Wasm.Components.Api;
using Waverless.Wasm.Engine;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Modules;

/// <summary>
/// A compiled WebAssembly module that owns its native handle. Thread-safe, but the module must not
/// be disposed while its pointer is in use.
/// </summary>
internal sealed unsafe class CompiledModule : SafeHandleZeroOrMinusOneIsInvalid
{
    private CompiledModule(nint module, ModuleShape shape)
        : base(ownsHandle: true)
    {
        SetHandle(module);
        Shape = shape;
    }

    internal nint Pointer => handle;

    internal ModuleShape Shape { get; }

    /// <summary>What the host caches beside the machine code, such as its part of a snapshot.</summary>
    internal byte[] Metadata { get; set; } = [];

    /// <summary>Compiles a WebAssembly module.</summary>
    /// <exception cref="NativeWasmException">The bytes are not a valid module.</exception>
    internal static CompiledModule Compile(
        WasmEngine engine,
        ReadOnlySpan<byte> wasm,
        ModuleShape shape
    ) => Compile(engine.Pointer, wasm, shape);

    /// <summary>Compiles a module on the calling thread.</summary>
    /// <remarks>Wasmtime's own threads begin a module only after all functions of the previous one.</remarks>
    internal static CompiledModule CompileSerially(
        WasmEngine engine,
        ReadOnlySpan<byte> wasm,
        ModuleShape shape
    )
    {
        var compiler = engine.CreateSerialCompiler();
        try
        {
            using var compiled = Compile(compiler, wasm, shape);
            return compiled.CopyTo(engine.Pointer);
        }
        finally
        {
            EngineNative.Delete(compiler);
        }
    }

    private static CompiledModule Compile(nint engine, ReadOnlySpan<byte> wasm, ModuleShape shape)
    {
        nint module = 0;
        fixed (byte* bytes = wasm)
        {
            NativeWasmException.ThrowIfError(
                shape.IsComponent
                    ? ComponentNative.New(engine, bytes, (nuint)wasm.Length, &module)
                    : ModuleNative.New(engine, bytes, (nuint)wasm.Length, &module)
            );
        }

        return new CompiledModule(module, shape);
    }

    /// <summary>
    /// Loads machine code. The code is executed without further checks, so it must come from this
    /// application's own cache.
    /// </summary>
    /// <param name="engine">
    /// The engine that compiled the code, or one with the same configuration.
    /// </param>
    /// <param name="code">Machine code.</param>
    /// <param name="shape">Imports and exports of the module.</param>
    /// <exception cref="NativeWasmException">
    /// The code was compiled by another version or configuration.
    /// </exception>
    internal static CompiledModule Load(
        WasmEngine engine,
        ReadOnlySpan<byte> code,
        ModuleShape shape
    ) => Load(engine.Pointer, code, shape);

    /// <summary>Loads the machine code into another engine with the same configuration.</summary>
    internal CompiledModule CopyTo(nint engine)
    {
        CompiledModule? loaded = null;
        Serialize(code => loaded = Load(engine, code, Shape));
        return loaded!;
    }

    private static CompiledModule Load(nint engine, ReadOnlySpan<byte> code, ModuleShape shape)
    {
        nint module = 0;
        fixed (byte* bytes = code)
        {
            NativeWasmException.ThrowIfError(
                shape.IsComponent
                    ? ComponentNative.Deserialize(engine, bytes, (nuint)code.Length, &module)
                    : ModuleNative.Deserialize(engine, bytes, (nuint)code.Length, &module)
            );
        }

        return new CompiledModule(module, shape);
    }

    /// <summary>Passes the machine code to <paramref name="use"/>.</summary>
    internal void Serialize(SpanConsumer use)
    {
        ByteVector code;
        NativeWasmException.ThrowIfError(
            Shape.IsComponent
                ? ComponentNative.Serialize(handle, &code)
                : ModuleNative.Serialize(handle, &code)
        );
        try
        {
            use(code.Span);
        }
        finally
        {
            ByteVector.Delete(&code);
        }
    }

    protected override bool ReleaseHandle()
    {
        if (Shape.IsComponent)
        {
            ComponentNative.Delete(handle);
        }
        else
        {
            ModuleNative.Delete(handle);
        }

        return true;
    }

    /// <summary>Processes bytes that are valid only during the call.</summary>
    internal delegate void SpanConsumer(ReadOnlySpan<byte> bytes);
}
