using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Problems;
using Waverless.Kv;

namespace Waverless.AspNetCore.Management;

/// <summary>Converts storage errors to HTTP responses.</summary>
internal static class StoreFailures
{
    /// <summary>Wraps an endpoint so that its storage errors are returned as problem details.</summary>
    public static RequestDelegate HandleErrors(RequestDelegate endpoint) =>
        async context =>
        {
            try
            {
                await endpoint(context);
            }
            catch (StorageException failure)
            {
                await ProblemWriter.WriteAsync(context, KindOf(failure), failure.Message);
            }
        };

    public static ProblemKind KindOf(StorageException failure) =>
        failure.Error switch
        {
            StorageError.Unavailable => StatusTable.Unavailable,
            StorageError.TokenInvalid or StorageError.ForeignRevision => StatusTable.BadRequest,
            StorageError.Unsupported => StatusTable.StorageUnsupported,
            _ => StatusTable.StorageFailed,
        };
}
