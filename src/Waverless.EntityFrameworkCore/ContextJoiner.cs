using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;
using Waverless.EntityFrameworkCore.Registration;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.Hosting;
using Waverless.Runtime;
using Waverless.Storage.Postgres.Sql;
using Waverless.Workflows;

namespace Waverless.EntityFrameworkCore;

/// <summary>
/// Creates the context of a service scope. In a function, checks that the context can use the
/// function's connection, and makes it join the transaction. Thread-safe.
/// </summary>
internal sealed class ContextJoiner<TContext>(ContextActivator<TContext> activator)
    where TContext : DbContext
{
    private static readonly string Name = typeof(TContext).Name;

    private readonly ConnectionCheck _connections = new();
    private volatile bool _areEnumsChecked;
    private int _hasWarned;

    public ContextActivator<TContext> Activator => activator;

    /// <exception cref="InvalidOperationException">The context cannot join the transaction.</exception>
    public TContext Create(IServiceProvider scope)
    {
        var database = RunDatabase.Of(scope);
        var run = SeparateWrites.Run;
        if (run is { Call.Function.IsWorkflow: true })
        {
            scope.GetService<ScopeReuse>()?.Forbid();
        }

        // Nested scopes join like their other services. The scope of a filter or caller outlives the run.
        if (
            database is { IsInFunction: false }
            && run is not null
            && run.Call.Request?.Filter is null
            && UnitCall.Of(run)?.Caller.Owns(scope) != true
        )
        {
            database = RunDatabase.Of(run.Services);
        }

        if (database is null && run is not null)
        {
            throw WithoutPostgres();
        }

        if (
            database is null
            && Interlocked.Exchange(ref _hasWarned, 1) == 0
            && scope.GetService<ILoggerFactory>() is { } loggers
        )
        {
            Log.NoSharedDatabase(loggers.CreateLogger("Waverless.EntityFrameworkCore"), Name);
        }

        if (database is not { IsInFunction: true, CommitsEachSave: false })
        {
            var own = activator.Create(scope);
            if (ContextServices.AreBound(scope))
            {
                var source = HostContexts.SourceOf(own);
                scope.GetRequiredService<HostTransactions>().Add(source);
                HostTransactions.Enclose(source);
            }

            if (run is not null && ContextTransactions.Of(own) is { } transactions)
            {
                // The run can neither save these changes nor commit without them.
                var ofRun = RunDatabase.Of(run.Services);
                ofRun?.Watch(new ContextChanges(own, transactions, ofRun));
            }

            WorkflowContexts.Watch(own, scope);
            return own;
        }

        return CreateJoined(
            RunDatabase.Of(scope) == database ? scope : run!.Services,
            () => activator.Create(scope)
        );
    }

    /// <summary>Creates a context in the transaction of a function's or step's service scope.</summary>
    /// <exception cref="InvalidOperationException">The context cannot join the transaction.</exception>
    public TContext CreateJoined(IServiceProvider scope, Func<TContext> create)
    {
        var database = RunDatabase.Of(scope) ?? throw WithoutPostgres();
        var connection =
            database is not FunctionDatabase postgres ? null
            : postgres.CanBeginLate ? postgres.GetConnection()
            : scope.GetRequiredService<NpgsqlTransaction>().Connection!;
        var context = create();
        try
        {
            Join(context, database, connection);
            return context;
        }
        catch
        {
            context.Dispose();
            throw;
        }
    }

    private static InvalidOperationException WithoutPostgres() =>
        Refusal(
            "the host does not call UsePostgres, so each rerun would repeat the changes. Call "
                + $"UsePostgres, also in a test, UseDbContextStorage<{Name}> or UseDbContextOutbox<{Name}>. "
                + "To commit the context separately, register it with AddDbContext."
        );

    private static InvalidOperationException Refusal(string reason) =>
        new($"'{Name}' cannot join the function's transaction: {reason}");

    private void Join(TContext context, RunDatabase database, NpgsqlConnection? connection)
    {
        if (database is FunctionDatabase && !context.Database.IsNpgsql())
        {
            throw Refusal(
                $"it uses {context.Database.ProviderName}. Call UseNpgsql, or register the context "
                    + "with AddDbContext."
            );
        }

        if (
            context.GetService<IDbContextTransactionManager>()
            is not ContextTransactions transactions
        )
        {
            throw Refusal("its constructor does not pass its options to the base class.");
        }

        if (SkippedInterceptors.Find(context, opens: database is ContextDatabase) is { } method)
        {
            throw Refusal(
                $"'{method}' would not run, because the node opens the connection and commits. Let the "
                    + "interceptor also implement IDbTransactionInterceptor.TransactionUsed, which runs "
                    + "when the context joins."
            );
        }

        if (database is FunctionDatabase postgres)
        {
            Connect(context, postgres, connection!);
        }
        else if (!((ContextDatabase)database).TryConnect(context))
        {
            throw Refusal(
                "its provider or connection string differs from that of "
                    + $"{((ContextDatabase)database).Database.Context.Method}. To commit the "
                    + "context separately, register it with AddDbContext."
            );
        }

        transactions.Join(database, Name);
        database.Watch(new ContextChanges(context, transactions, database));
    }

    private void Connect(TContext context, FunctionDatabase database, NpgsqlConnection connection)
    {
        if (SkippedInterceptors.CanSeeJoin(context))
        {
            database.Begin();
        }

        var verdict = _connections.Compare(context, database);
        if (verdict.Obstacle is { } obstacle)
        {
            throw Refusal(obstacle);
        }

        CheckEnums(context, database);
        context.Database.SetDbConnection(connection);
        if (verdict.CommandTimeout is { } seconds && context.Database.GetCommandTimeout() is null)
        {
            context.Database.SetCommandTimeout(seconds);
        }

        var transactions = ContextTransactions.Of(context)!;
        transactions.HasOwnJsonOptions = verdict.HasOwnJsonOptions;
        transactions.Parameters = verdict.Parameters is []
            ? null
            : new(database, verdict.Parameters);
    }

    /// <summary>Throws if the function's connection cannot write an enum of the model.</summary>
    private void CheckEnums(TContext context, FunctionDatabase database)
    {
        if (_areEnumsChecked)
        {
            return;
        }

        var enums = context
            .Model.GetEntityTypes()
            .SelectMany(entity => entity.GetFlattenedProperties())
            .Select(property => property.GetRelationalTypeMapping())
            .Where(mapping => mapping is { ClrType.IsEnum: true, Converter: null })
            .DistinctBy(mapping => mapping.ClrType);
        foreach (var mapping in enums)
        {
            using var command = new NpgsqlCommand("SELECT @value", database.Begin().Connection!);
            var value = Enum.GetValues(mapping.ClrType).GetValue(0);
            command.Parameters.Add(mapping.CreateParameter(command, "value", value));
            try
            {
                command.ExecuteNonQuery();
            }
            catch (Exception failure)
                when (failure is InvalidCastException or NotSupportedException)
            {
                throw Refusal(
                    $"the connection of functions does not map the enum '{mapping.ClrType.Name}'. "
                        + "Register an NpgsqlDataSource that calls MapEnum, and use it for both "
                        + $"UsePostgres and UseNpgsql. {failure.Message}"
                );
            }
        }

        _areEnumsChecked = true;
    }
}

internal static partial class Log
{
    [LoggerMessage(
        4600,
        LogLevel.Warning,
        "Changes of {Context} are not committed together with functions, because the host does not "
            + "call UsePostgres, UseDbContextStorage or UseDbContextOutbox."
    )]
    public static partial void NoSharedDatabase(ILogger logger, string context);
}
