namespace Waverless.Cluster.Moves;

/// <summary>The host's settings for the data of its node.</summary>
/// <param name="KeepsData">
/// Whether data survives a restart. False if everything is in memory.
/// </param>
/// <param name="AcceptsLoss">
/// Whether the node serves requests even if it lacks data that the cluster expects it to have.
/// </param>
internal readonly record struct DataSettings(bool KeepsData, bool AcceptsLoss);
