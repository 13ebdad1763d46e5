using Waverless.Flow;

namespace Waverless.Tenancy;

/// <summary>Keeps the tenant of a lazy read, which can be enumerated after its scope has ended.</summary>
internal static class TenantSequence
{
    /// <summary>Binds a sequence to the tenant of the calling code, if that code has a tenant.</summary>
    public static IAsyncEnumerable<T> Bind<T>(IAsyncEnumerable<T> items) =>
        AmbientContext.Current is { Tenant: { Key: not null } tenant }
            ? new Sequence<T>(items, tenant)
            : items;

    private sealed class Sequence<T>(IAsyncEnumerable<T> items, AmbientTenant tenant)
        : IAsyncEnumerable<T>
    {
        public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken) =>
            new Enumerator<T>(items.GetAsyncEnumerator(cancellationToken), tenant);
    }

    private sealed class Enumerator<T>(IAsyncEnumerator<T> items, AmbientTenant tenant)
        : IAsyncEnumerator<T>
    {
        public T Current => items.Current;

        public ValueTask<bool> MoveNextAsync()
        {
            var scope =
                AmbientContext.Current?.KnownTenant == tenant.Key
                    ? null
                    : AmbientContext.BeginTenant(tenant);
            try
            {
                return items.MoveNextAsync();
            }
            finally
            {
                scope?.EndWithInner();
            }
        }

        public ValueTask DisposeAsync() => items.DisposeAsync();
    }
}
