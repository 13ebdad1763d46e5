using Waverless.Apps;
using Waverless.Cluster.Messages.Wire;

namespace Waverless.Cluster.Deployment;

/// <summary>Reads the removal in an app's record.</summary>
internal static class AppRecordRemovals
{
    extension(AppRecord record)
    {
        /// <summary>The removal of the app. Null if there is none, or the app was deployed again.</summary>
        public RemovalRecord? CurrentRemoval =>
            record.Removal?.Number > record.ActiveDeployment ? record.Removal : null;

        public bool IsRemoving => record.CurrentRemoval is { Step: not RemovalStep.Done };

        public RemovalPhase DataPhase =>
            record.CurrentRemoval switch
            {
                null or { Step: RemovalStep.Drain, WasKept: false } => RemovalPhase.None,
                { Step: RemovalStep.Drain } or { DeletesData: false } => RemovalPhase.Kept,
                { Step: RemovalStep.Done } => RemovalPhase.Deleted,
                _ => RemovalPhase.Deleting,
            };
    }
}
