using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Waverless.EntityFrameworkCore.Relational;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>The tables of <c>UseDbContextStorage</c> in the model of a context. Thread-safe.</summary>
/// <remarks>All keys are numbers, so no collation or limit on the size of a key applies.</remarks>
internal sealed class StorageTables
{
    /// <summary>Version of the tables and of their values.</summary>
    public const long Format = 1;

    /// <summary>Version of the same tables after their first reference to a bucket.</summary>
    public const long ObjectsFormat = 2;

    private const string Prefix = "Waverless";

    /// <summary>
    /// The server's "user options" can hide the number of changed rows, or leave a statement uncommitted. A
    /// pooled connection keeps its isolation level.
    /// </summary>
    private const string SqlServerSettings =
        "SET NOCOUNT OFF; SET IMPLICIT_TRANSACTIONS OFF; SET TRANSACTION ISOLATION LEVEL READ COMMITTED; ";

    private static readonly Table[] Tables =
    [
        new("Cluster", ["Id"], ["Format", "Token", "Version", "LastNode", "Restore", "Attached"])
        {
            Texts = ["Name"],
            Bytes = ["Shards"],
        },
        new("Node", ["Id"], ["Token", "Generation", "Heartbeat", "Ready", "Leaving"])
        {
            Bytes = ["Certificate", "Description", "Details"],
        },
        new(
            "Partition",
            ["Id"],
            ["Number", "Incarnation", "Restored", "Attempt", "Checkpoint", "Parts", "Position"]
        )
        {
            Texts = ["App"],
        },
        new("Log", ["Partition", "Position"], ["Epoch", "Revision", "Kind"]) { Bytes = ["Data"] },
        new("Checkpoint", ["Partition", "Attempt", "Part"], []) { Bytes = ["Data"] },
        new("Failure", ["Ended", "Hash"], ["App", "Trace", "Generation", "Size"])
        {
            Bytes = ["Data"],
        },
    ];

    private readonly Dictionary<Type, RelationalTypeMapping> _mappings;
    private readonly string _settings;

    /// <exception cref="InvalidOperationException">The model lacks a table.</exception>
    public StorageTables(DbContext context)
    {
        if (
            Array.Exists(Tables, table => context.Model.FindEntityType(Prefix + table.Name) is null)
        )
        {
            throw new InvalidOperationException(
                $"'{context.GetType().Name}' lacks the tables of UseDbContextStorage. Call "
                    + "modelBuilder.AddWaverlessStorage() in its OnModelCreating, and add a migration."
            );
        }

        Cluster = new(context, Prefix + "Cluster");
        Nodes = new(context, Prefix + "Node");
        Partitions = new(context, Prefix + "Partition");
        Log = new(context, Prefix + "Log");
        Checkpoints = new(context, Prefix + "Checkpoint");
        Failures = new(context, Prefix + "Failure");
        _settings =
            OutboxDatabase.KindOf(context) == DatabaseKind.SqlServer ? SqlServerSettings : "";
        var source = context.GetService<IRelationalTypeMappingSource>();
        Type[] types = [typeof(long), typeof(string), typeof(byte[])];
        _mappings = types.ToDictionary(type => type, type => source.FindMapping(type)!);
    }

    public MappedTable Cluster { get; }

    public MappedTable Nodes { get; }

    public MappedTable Partitions { get; }

    public MappedTable Log { get; }

    public MappedTable Checkpoints { get; }

    public MappedTable Failures { get; }

    public ISqlGenerationHelper Syntax => Log.Syntax;

    public static void AddTo(ModelBuilder model)
    {
        foreach (var table in Tables)
        {
            var entity = model.SharedTypeEntity<Dictionary<string, object>>(Prefix + table.Name);
            var order = 0;
            foreach (var name in table.Key.Concat(table.Numbers))
            {
                entity.IndexerProperty<long>(name).ValueGeneratedNever().HasColumnOrder(order++);
            }

            foreach (var name in table.Texts)
            {
                var text = entity.IndexerProperty<string>(name).HasMaxLength(256).IsUnicode();
                text.IsRequired().HasColumnOrder(order++);
            }

            foreach (var name in table.Bytes)
            {
                var bytes = entity
                    .IndexerProperty<byte[]>(name)
                    .IsRequired()
                    .HasColumnOrder(order++);
                bytes.Metadata.SetMaxLength(null);
            }

            entity.HasKey(table.Key);
        }
    }

    /// <summary>Gives a command the text and the values of a statement.</summary>
    public void Bind(DbCommand command, Statement statement)
    {
        command.CommandText = _settings + statement.Text;
        foreach (var (index, value) in statement.Values.Index())
        {
            var name = Syntax.GenerateParameterName($"p{index}");
            var mapping = _mappings[value.GetType()];
            command.Parameters.Add(mapping.CreateParameter(command, name, value, nullable: false));
        }
    }

    private sealed record Table(string Name, string[] Key, string[] Numbers)
    {
        public string[] Texts { get; init; } = [];

        public string[] Bytes { get; init; } = [];
    }
}

/// <summary>SQL in the provider's syntax, with values that are 64-bit numbers, texts or bytes.</summary>
internal sealed record Statement(string Text, params object[] Values)
{
    /// <summary>Translates SQL with the placeholders of a <see cref="MappedTable"/>.</summary>
    public Statement(MappedTable table, string sql, params object[] values)
        : this(table.Translate(sql), values) { }
}
