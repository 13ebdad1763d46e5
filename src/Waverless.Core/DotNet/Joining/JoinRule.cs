using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>Decides whether injected services use the transaction of the calling function.</summary>
internal interface IJoinRule : IPlugin
{
    /// <summary>The run in which code of a transaction reads. Null to read the committed state.</summary>
    FunctionContext? Reader { get; }

    /// <summary>Returns the run that receives a change, or null.</summary>
    /// <param name="caller">The invocation if the calling code belongs to a transaction, or null.</param>
    FunctionContext? Join(FunctionContext? caller);
}

/// <summary>Joins injected services to the calling function or step.</summary>
internal sealed class JoinRule : IJoinRule
{
    public FunctionContext? Reader => JoinedService.Current;

    public FunctionContext? Join(FunctionContext? caller)
    {
        if (caller is null)
        {
            return InvocationResources.Running is { Call.IsDryRun: true, Gate.IsClosed: false } dry
                ? throw CommitPreview.Forbidden(
                    dry.Address,
                    "makes a change outside its transaction"
                )
                : null;
        }

        var run =
            JoinedService.Current
            ?? throw new InvalidOperationException(
                $"A task of '{caller.Address}' made a change after the transaction had ended. "
                    + $"Await the task. {JoinedService.Advice}"
            );
        run.Resources.IsJoined = true;
        return run;
    }
}
