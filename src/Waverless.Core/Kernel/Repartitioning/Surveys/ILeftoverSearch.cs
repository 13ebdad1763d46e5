using Waverless.Apps;
using Waverless.Concurrency;

namespace Waverless.Repartitioning;

/// <summary>Finds or repairs the records of earlier versions, once an app's layout has settled.</summary>
internal interface ILeftoverSearch : IPlugin
{
    /// <summary>The entry in the node's health. Null if the search reports nothing.</summary>
    WorkKind? Kind { get; }

    bool IsNeeded(DeployedApp app);

    /// <summary>Describes a record that the operator must repair. Null if there is none.</summary>
    ValueTask<string?> FindAsync(LeftoverSurvey survey, DeployedApp app) => default;

    /// <summary>Repairs the records that need no operator, after all findings were reported.</summary>
    Task RepairAsync(LeftoverSurvey survey, DeployedApp app, bool isFound);
}
