using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Runtime.Managed;

/// <summary>A service that a function requires.</summary>
/// <param name="Type">Type of the service.</param>
/// <param name="Key">Key of a keyed service. Null for a service without a key.</param>
internal readonly record struct NeededService(Type Type, object? Key)
{
    /// <summary>
    /// Returns whether the service is registered. Also returns true if the registered services are
    /// unknown.
    /// </summary>
    public bool IsRegistered(IServiceProviderIsService? known) =>
        known is null
        || (
            Key is null
                ? known.IsService(Type)
                : known is not IServiceProviderIsKeyedService keyed
                    || keyed.IsKeyedService(Type, Key)
        );

    /// <summary>
    /// Returns a hint on how to register a service, for use in error messages. Empty if there is no
    /// hint for the type.
    /// </summary>
    public static string HintFor(Type type) =>
        typeof(DbTransaction).IsAssignableFrom(type)
            ? " Call UsePostgres() from the package Waverless.Storage.Postgres, which provides an "
                + "NpgsqlTransaction."
        : type == typeof(Sql.ISqlQueue)
            ? " Call UsePostgres() from the package Waverless.Storage.Postgres."
        : "";

    /// <inheritdoc/>
    public override string ToString() =>
        Key is null ? TypeText.Of(Type) : $"{TypeText.Of(Type)} under the key '{Key}'";
}
