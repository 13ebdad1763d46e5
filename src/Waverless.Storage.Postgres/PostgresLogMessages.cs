using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Storage.Postgres;

[ExcludeFromCodeCoverage]
internal static partial class PostgresLogMessages
{
    [LoggerMessage(
        4503,
        LogLevel.Warning,
        "The connection to PostgreSQL at {Host} may be unencrypted, and all data of the cluster is "
            + "sent through it. Add 'SSL Mode=VerifyFull' to the connection string."
    )]
    public static partial void Unencrypted(ILogger logger, string host);

    [LoggerMessage(
        4504,
        LogLevel.Information,
        "Created the new, empty cluster '{Cluster}' in the schema '{Schema}' of the database '{Database}'."
    )]
    public static partial void Created(
        ILogger logger,
        string cluster,
        string schema,
        string database
    );

    [LoggerMessage(
        4505,
        LogLevel.Information,
        "Joining the cluster '{Cluster}' in the schema '{Schema}' of the database '{Database}'."
    )]
    public static partial void Joining(
        ILogger logger,
        string cluster,
        string schema,
        string database
    );

    [LoggerMessage(
        4506,
        LogLevel.Warning,
        "The schema '{Schema}' of the database '{Database}' is a restored copy. Earlier revisions are "
            + "rejected, and triggers are paused, because their events may have run already. Check the "
            + "data, then run 'waverless triggers resume'."
    )]
    public static partial void Restored(ILogger logger, string schema, string database);

    [LoggerMessage(
        4507,
        LogLevel.Warning,
        "The connection string has 'Max Auto Prepare', and leads to a pooler. In transaction mode, a "
            + "pooler that does not track prepared statements runs the wrong ones. Remove the setting, "
            + "unless the pooler is in session mode or has 'max_prepared_statements'."
    )]
    public static partial void PreparingThroughPooler(ILogger logger);

    [LoggerMessage(
        4508,
        LogLevel.Information,
        "The node does not use the host's NpgsqlDataSource, because {Reason}. Functions do not have "
            + "its type mappings. To use it, call UsePostgres() without a connection string."
    )]
    public static partial void DataSourceNotUsed(ILogger logger, string reason);

    [LoggerMessage(
        4510,
        LogLevel.Warning,
        "Transactions of functions were rolled back and run again, because the node's own statements did "
            + "not get through the pooler. Each host uses up to {Connections} connections for functions. "
            + "Give the pooler more server connections than that for all hosts, or lower 'Maximum Pool Size'."
    )]
    public static partial void PoolerExhausted(ILogger logger, int connections);

    [LoggerMessage(
        4511,
        LogLevel.Information,
        "The table '{Table}' also hides {Names}, which another version of the host has marked as sensitive. "
            + "To show the values, empty the table's array in wv_entity_table.hidden and restart the hosts."
    )]
    public static partial void StillHidden(ILogger logger, string table, string names);

    [LoggerMessage(
        4512,
        LogLevel.Information,
        "Converted the tables in the schema '{Schema}' from format {From} to format {To}. Hosts of release "
            + "1.0.0 can no longer use them."
    )]
    public static partial void Converted(ILogger logger, string schema, int from, int to);
}
