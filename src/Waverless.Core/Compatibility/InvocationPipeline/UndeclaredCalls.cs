using Waverless.Apps;
using Waverless.Permissions;

namespace Waverless.Compatibility;

/// <summary>Lets a function that declares no calls call every app, and warns about the first call.</summary>
internal sealed class UndeclaredCalls(TrapWarnings traps) : ICallGrant
{
    private const string Behavior = nameof(Behaviors.DeclareCalls);

    public bool Allows(DeployedFunction caller, FunctionAddress target)
    {
        if (!caller.Manifest.Calls.IsEmpty)
        {
            return false;
        }

        if (caller.App.Manifest.Boundary is null && traps.IsWatched(Behavior))
        {
            traps.Report(Behavior, BoundaryRules.Undeclared(caller, target));
        }

        return true;
    }
}
