using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Async;

/// <summary>An exported function of an asynchronous component, for one invocation.</summary>
internal sealed class AsyncExport(ComponentRun run, PartExport export) : IComponentExport
{
    /// <summary>Calls the function. The result is a copy, and the guest's task can outlast it.</summary>
    /// <param name="arguments">The arguments. Handles must be <c>own</c>.</param>
    internal HostTask<WitValue> CallAsync(params WitValue[] arguments)
    {
        var caller = new HostCaller(WitValue.Record(arguments));
        new GuestTask(run.Parts[export.Options.Part], export, caller).Start(isDeferred: true);
        return caller.Result;
    }

    /// <summary>Serves an entry of WASI 0.2, which keeps its thread.</summary>
    public bool TryCall(ReadOnlySpan<WitValue> arguments, out WitValue result)
    {
        var call = CallAsync(arguments.ToArray());
        try
        {
            run.Loop.Block(() => call.IsCompleted);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            run.Fail(e);
            result = default;
            return false;
        }

        result = call.GetResult();
        return true;
    }
}

/// <summary>The host as the caller of a task. It never cancels.</summary>
internal sealed class HostCaller(WitValue arguments) : ITaskCaller
{
    public bool KeepsResult => true;

    internal HostTask<WitValue> Result { get; } = new();

    public WitValue Start() => arguments;

    public void Return(in WitValue result) => Result.SetResult(result);

    public void OnCancelled() { }
}
