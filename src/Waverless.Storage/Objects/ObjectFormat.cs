using Waverless.Kv;
using Waverless.Storage.Engine;

namespace Waverless.Storage.Objects;

/// <summary>Raises the format of a store before its first reference, which 1.4.0 cannot read.</summary>
internal static class ObjectFormat
{
    /// <exception cref="StorageException">The disk or the database has failed.</exception>
    public static async ValueTask RequireAsync(EngineContext context)
    {
        if (context.Objects.HasFormat)
        {
            return;
        }

        if (context.SharedLog is { } shared)
        {
            await shared.Log.RequireObjectsAsync();
        }
        else if (StoreHeader.FormatOf(context.Keyspace) < StoreHeader.ObjectsFormat)
        {
            var batch = new Keyspaces.RecordBatch { MayUseReserve = true };
            StoreHeader.Add(batch, StoreHeader.ObjectsFormat, context.Incarnation);
            context.WriteOrThrow(batch, sync: true);
        }

        context.Objects.HasFormat = true;
    }
}
