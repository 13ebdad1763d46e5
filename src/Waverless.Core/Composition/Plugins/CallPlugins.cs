using Waverless.Apps;
using Waverless.Runtime;

namespace Waverless.Compatibility;

/// <summary>Selects the rules for calls at a node's level of defaults.</summary>
internal static class CallPlugins
{
    public static void AddTo(Plugins plugins, Behaviors behaviors)
    {
        if (behaviors.JoinServices)
        {
            plugins.Add(new DryRunCalls());
        }

        if (!behaviors.DeclareCalls)
        {
            plugins.Add(new UndeclaredCalls(behaviors.Traps));
        }
    }
}
