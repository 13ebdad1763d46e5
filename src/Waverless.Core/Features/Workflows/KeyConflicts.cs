using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Finds the requests that reach the workflow of another partition key.</summary>
internal static class KeyConflicts
{
    /// <summary>Returns the error for a request of another key. Null if the keys agree.</summary>
    /// <param name="function">Function of the workflow.</param>
    /// <param name="run">The run that has the id.</param>
    /// <param name="request">The request.</param>
    /// <param name="startKey">Partition key of the request, if the request is a start.</param>
    public static string? Find(
        DeployedFunction function,
        Workflow run,
        WorkflowInput request,
        string? startKey
    )
    {
        string Respell(string stored) => function.App.Manifest.StandardKey(stored);
        var key = request.IsStart ? startKey : request.SenderKey;
        if (
            key == run.Key
            || !function.App.Manifest.IsKeyed
            || (
                !request.Restarts
                && (key is null || run.Key is null || Respell(key) == Respell(run.Key))
            )
        )
        {
            return null;
        }

        var kind = request.Kind switch
        {
            WorkflowInputKind.Event => $"the event '{request.Name}'",
            WorkflowInputKind.Cancel => "a cancellation",
            WorkflowInputKind.Terminate => "a termination",
            _ => "a start",
        };
        return $"The workflow '{run.Id}' of '{run.Function}' has {Describe(run.Key)}, but {kind} was sent "
            + $"with {Describe(key)}. Ids are unique across all keys, so include the key in the id.";
    }

    private static string Describe(string? key) =>
        key is null ? "no partition key" : $"the partition key '{PartitionKeyText.Display(key)}'";
}
