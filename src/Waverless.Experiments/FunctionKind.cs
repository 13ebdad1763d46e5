namespace Waverless.Experiments;

/// <summary>Runtimes in which the workloads can run.</summary>
internal enum FunctionKind
{
    Wasm,
    Delegate,
    Process,
}
