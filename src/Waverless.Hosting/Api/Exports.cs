namespace Waverless.Hosting.Api;

/// <summary>The ids of the tenants.</summary>
internal sealed record TenantList(string[] Tenants);

internal sealed record TenantUsageList(TenantUsageInfo[] Apps);

/// <summary>The storage that a tenant uses in an app. A maximum is absent if there is no quota.</summary>
internal sealed record TenantUsageInfo(
    string App,
    long Keys,
    long Bytes,
    long? KeysMax,
    long? BytesMax
);

/// <summary>The amounts that were imported or erased.</summary>
/// <param name="Keys">Number of keys, without the keys of indexes.</param>
/// <param name="Bytes">Size of the values and blobs of these keys.</param>
/// <param name="Records">Number of events, and of the records of timers, workflows and jobs.</param>
/// <param name="MissingWork">The earlier work that could not be deleted. Missing if there is none.</param>
internal sealed record DataChangeResult(long Keys, long Bytes, long Records, string? MissingWork);
