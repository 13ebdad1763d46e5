namespace Waverless.Scripts;

/// <summary>Reads the total usage of scripts, for billing. Thread-safe.</summary>
/// <remarks>
/// A reading includes all calls that have ended on this node. The share of other nodes can be
/// <see cref="ScriptOptions.UsageInterval"/> old. A reading is stored before it is returned. All methods
/// throw a <c>StorageException</c> while the store or the cluster's metadata is unavailable.
/// </remarks>
public interface IScriptUsage
{
    /// <summary>Returns the usage of an app. All values are zero if the app has none.</summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="ct">Cancels the wait.</param>
    Task<ScriptUsage> GetAsync(string app, CancellationToken ct = default);

    /// <summary>Returns the usage of all apps by name, including apps that were removed.</summary>
    /// <param name="ct">Cancels the wait.</param>
    Task<IReadOnlyDictionary<string, ScriptUsage>> ListAsync(CancellationToken ct = default);

    /// <summary>Deletes the usage of an app, for example after its last bill.</summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="ct">Cancels the wait.</param>
    Task DeleteAsync(string app, CancellationToken ct = default);
}
