using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Testing.Contracts;

/// <summary>
/// Place for the data of an engine. An engine finds the data of engines that were opened on the
/// same place before.
/// </summary>
public abstract class StoragePlace : IAsyncDisposable
{
    /// <summary>Clock of the engines.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>Creates an engine on this place, and opens it with <see cref="Time"/>.</summary>
    /// <param name="listener">Listener for <see cref="IStorageEngine.OpenAsync"/>.</param>
    /// <param name="limits">Limits that the engine must apply.</param>
    public abstract ValueTask<IStorageEngine> OpenAsync(
        ICommitListener listener,
        StorageContractLimits limits
    );

    /// <summary>Deletes the data. Called after the last engine was disposed.</summary>
    public abstract ValueTask DisposeAsync();
}
