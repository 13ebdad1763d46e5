using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.JavaScript.Engine;

/// <summary>The functions of the engine that are called after its start.</summary>
internal sealed class QuickJsExports(SandboxEngine engine)
{
    public SandboxFunction Malloc { get; } = engine.Function("malloc");

    public SandboxFunction Free { get; } = engine.Function("free");

    public SandboxFunction FreeValue { get; } = engine.Function("JS_FreeValue");

    public SandboxFunction Call { get; } = engine.Function("JS_Call");

    public SandboxFunction Eval { get; } = engine.Function("JS_Eval");

    public SandboxFunction EvalFunction { get; } = engine.Function("JS_EvalFunction");

    public SandboxFunction GetNamespace { get; } = engine.Function("JS_GetModuleNamespace");

    public SandboxFunction GetException { get; } = engine.Function("JS_GetException");

    public SandboxFunction ParseJson { get; } = engine.Function("JS_ParseJSON");

    public SandboxFunction NewString { get; } = engine.Function("JS_NewStringLen");

    public SandboxFunction NewBytes { get; } = engine.Function("JS_NewUint8ArrayCopy");

    public SandboxFunction NewArray { get; } = engine.Function("JS_NewArrayFrom");

    public SandboxFunction ToUtf8 { get; } = engine.Function("JS_ToCStringLen2");

    public SandboxFunction FreeUtf8 { get; } = engine.Function("JS_FreeCString");

    public SandboxFunction GetBytes { get; } = engine.Function("JS_GetUint8Array");

    public SandboxFunction SetElement { get; } = engine.Function("JS_SetPropertyUint32");

    public SandboxFunction DeleteProperty { get; } = engine.Function("JS_DeleteProperty");

    public SandboxFunction RunJob { get; } = engine.Function("qjs_execute_pending_job");

    public SandboxFunction GetAllocatedSize { get; } = engine.Function("qjs_get_allocated_size");

    public SandboxFunction SetGcThreshold { get; } = engine.Function("qjs_set_gc_threshold");
}
