using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Query;
using Microsoft.EntityFrameworkCore.Storage;

namespace Waverless.EntityFrameworkCore;

/// <summary>
/// Begins the function's transaction before <c>DbContext.Database</c> returns the connection. Libraries such
/// as Dapper would otherwise open the connection themselves.
/// </summary>
internal sealed class FirstUseFacade(
    IRelationalDatabaseFacadeDependencies inner,
    ICurrentDbContext current
) : IRelationalDatabaseFacadeDependencies
{
    public IRelationalConnection RelationalConnection
    {
        get
        {
            (inner.TransactionManager as ContextTransactions)?.Database?.Begin();
            return inner.RelationalConnection;
        }
    }

    public IRawSqlCommandBuilder RawSqlCommandBuilder => inner.RawSqlCommandBuilder;

    public IRelationalCommandDiagnosticsLogger CommandLogger => inner.CommandLogger;

    public IDbContextTransactionManager TransactionManager => inner.TransactionManager;

    public IDatabaseCreator DatabaseCreator =>
        current.Context.Database.IsNpgsql()
            ? new ApplicationTables(
                (IRelationalDatabaseCreator)inner.DatabaseCreator,
                current.Context.GetService<RelationalDatabaseCreatorDependencies>()
            )
            : inner.DatabaseCreator;

    public IExecutionStrategy ExecutionStrategy => inner.ExecutionStrategy;

    public IExecutionStrategyFactory ExecutionStrategyFactory => inner.ExecutionStrategyFactory;

    public IEnumerable<IDatabaseProvider> DatabaseProviders => inner.DatabaseProviders;

    public IConcurrencyDetector ConcurrencyDetector => inner.ConcurrencyDetector;

    public ICoreSingletonOptions CoreOptions => inner.CoreOptions;

    public IAsyncQueryProvider QueryProvider => inner.QueryProvider;

    public IAdHocMapper AdHocMapper => inner.AdHocMapper;

    public ITypeMappingSource TypeMappingSource => inner.TypeMappingSource;

    IDiagnosticsLogger<DbLoggerCategory.Database.Command> IDatabaseFacadeDependencies.CommandLogger =>
        inner.CommandLogger;
}
