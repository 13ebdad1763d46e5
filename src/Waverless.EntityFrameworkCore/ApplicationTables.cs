using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Waverless.EntityFrameworkCore;

/// <summary>Makes <c>EnsureCreated</c> treat a database with only the node's tables as empty.</summary>
internal sealed class ApplicationTables(
    IRelationalDatabaseCreator inner,
    RelationalDatabaseCreatorDependencies dependencies
) : RelationalDatabaseCreator(dependencies)
{
    private const string FindOthers = """
        SELECT 1 AS "Value" FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind IN ('r', 'v', 'm', 'f', 'p') AND n.nspname !~ '^(pg_|information_schema$)'
            AND c.relname !~ '^wv_(cluster|node|shard|partition|log|record|test_outbox)$'
            AND NOT EXISTS (
                SELECT FROM pg_depend
                WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype IN ('e', 'x')
            )
        """;

    private IQueryable<int> Others =>
        Dependencies.CurrentContext.Context.Database.SqlQueryRaw<int>(FindOthers);

    public override bool HasTables() => inner.HasTables() && Others.Any();

    public override async Task<bool> HasTablesAsync(
        CancellationToken cancellationToken = default
    ) =>
        await inner.HasTablesAsync(cancellationToken).ConfigureAwait(false)
        && await Others.AnyAsync(cancellationToken).ConfigureAwait(false);

    public override bool Exists() => inner.Exists();

    public override Task<bool> ExistsAsync(CancellationToken cancellationToken = default) =>
        inner.ExistsAsync(cancellationToken);

    public override void Create() => inner.Create();

    public override Task CreateAsync(CancellationToken cancellationToken = default) =>
        inner.CreateAsync(cancellationToken);

    public override void CreateTables() => inner.CreateTables();

    public override Task CreateTablesAsync(CancellationToken cancellationToken = default) =>
        inner.CreateTablesAsync(cancellationToken);

    public override void Delete() => inner.Delete();

    public override Task DeleteAsync(CancellationToken cancellationToken = default) =>
        inner.DeleteAsync(cancellationToken);
}
