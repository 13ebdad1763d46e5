using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Kv;

/// <summary>The place of a stored event, and the layout in which the event needs a partition.</summary>
internal readonly record struct EventSite(
    DeployedApp App,
    KeyPartitioner To,
    IStorageEngine Engine,
    PartitionId At,
    string Function
);

/// <summary>Finds the receivers of events that are <see cref="EventTraits.Addressed"/>.</summary>
/// <remarks>A receiver's records decide the owner and the partition of its events.</remarks>
internal interface IReceiverDirectory : IPlugin
{
    /// <summary>Returns the tenants of the receivers of an event and of its reply, or nulls.</summary>
    string?[] TenantsIn(EventRecord record);

    /// <summary>Decides an event that names no tenant. Null if the event has no receiver.</summary>
    RecordClaim? ClaimOf(RecordOwner owner, string function, EventRecord record);

    /// <summary>Reads the partition key of the receiver that has sent an event. Null if none has.</summary>
    Task<string?>? ReadSenderKeyAsync(EventSite site, EventRecord record);

    /// <summary>Returns whether the receiver with a stored id exists and has not ended.</summary>
    ValueTask<bool> IsOpenAsync(
        IStorageEngine engine,
        AppCatalog catalog,
        FunctionAddress function,
        string id
    );

    /// <summary>Returns the partition of an addressed event that was sent under another layout.</summary>
    ValueTask<int> PartitionOfAsync(EventSite site, EventRecord record);
}
