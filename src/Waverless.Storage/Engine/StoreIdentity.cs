namespace Waverless.Storage.Engine;

/// <summary>Identity of a store.</summary>
/// <param name="Incarnation">
/// Number that increases with each store that a node creates or restores.
/// </param>
/// <param name="StoreId">
/// Random id of the store (<see cref="Maintenance.IStoreIdentity.StoreId"/>).
/// </param>
/// <param name="IsNew">Whether this start created the store.</param>
internal readonly record struct StoreIdentity(uint Incarnation, Guid StoreId, bool IsNew)
{
    /// <summary>
    /// Returns the incarnation number for a new store. The number is based on the Unix time in
    /// seconds, so it increases even if the previous number was lost.
    /// </summary>
    /// <param name="now">The time of the engine's clock.</param>
    /// <param name="previous">
    /// Highest incarnation that is known to be in use. 0 if there is none.
    /// </param>
    public static uint NextIncarnation(DateTimeOffset now, uint previous) =>
        (uint)
            Math.Clamp(
                now.ToUnixTimeSeconds(),
                Math.Min(previous + 1L, uint.MaxValue),
                uint.MaxValue
            );
}
