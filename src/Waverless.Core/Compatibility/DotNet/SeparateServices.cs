using Waverless.Runtime;

namespace Waverless.Compatibility;

/// <summary>Without <c>JoinServices</c>: injected services ignore the caller's transaction.</summary>
internal sealed class SeparateServices(TrapWarnings traps) : IJoinRule
{
    public FunctionContext? Reader => null;

    public FunctionContext? Join(FunctionContext? caller)
    {
        if (caller is { Gate.IsClosed: false } && traps.IsWatched(nameof(Behaviors.JoinServices)))
        {
            traps.Report(
                nameof(Behaviors.JoinServices),
                $"An injected service has made a change outside the transaction of '{caller.Address}'."
            );
        }

        return null;
    }
}
