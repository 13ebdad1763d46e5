using System.Text;
using Waverless.Runtime.Managed;

namespace Waverless.Compatibility;

/// <summary>Adapts the .NET runtime to a host's level of defaults.</summary>
internal static class RuntimeAdapters
{
    public static ManagedEnvironment Apply(ManagedEnvironment current)
    {
        var behaviors = current.Behaviors;
        return current with
        {
            Calls = behaviors.StrictCalls ? current.Calls : new HttpLikeCalls(),
            Failures = EarlierFailures.Select(behaviors),
            Entities = LenientEntities.Select(behaviors),
            Contracts = behaviors.UseHostJson ? current.Contracts : null,
            ReadKeyPart = behaviors.KeepKeyPartsEscaped
                ? Encoding.UTF8.GetString
                : current.ReadKeyPart,
            LeaveAmbient = behaviors.CompleteContexts ? current.LeaveAmbient : null,
        };
    }
}
