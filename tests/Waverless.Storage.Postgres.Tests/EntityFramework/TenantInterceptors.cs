using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Waverless.Storage.Postgres.EntityFramework;

/// <summary>Selects a tenant when a connection is opened.</summary>
internal sealed class TenantAtOpen : DbConnectionInterceptor
{
    public override void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData)
    {
        using var command = connection.CreateCommand();
        command.CommandText = "SET app.tenant = 'a'";
        command.ExecuteNonQuery();
    }
}

/// <summary>Also selects the tenant when the context joins the transaction of a function.</summary>
internal sealed class TenantAtJoin : DbConnectionInterceptor, IDbTransactionInterceptor
{
    public override void ConnectionOpened(
        DbConnection connection,
        ConnectionEndEventData eventData
    ) => new TenantAtOpen().ConnectionOpened(connection, eventData);

    public DbTransaction TransactionUsed(
        DbConnection connection,
        TransactionEventData eventData,
        DbTransaction result
    )
    {
        using var command = connection.CreateCommand();
        command.CommandText = "SET LOCAL app.tenant = 'a'";
        command.ExecuteNonQuery();
        return result;
    }
}
