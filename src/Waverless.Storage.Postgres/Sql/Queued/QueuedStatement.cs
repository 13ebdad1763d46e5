using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using Npgsql;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>A statement with the values that it had when it was queued.</summary>
internal readonly struct QueuedStatement(StatementText text, object?[] values)
{
    private readonly object[] _values = Array.ConvertAll(values, Copy);

    public bool CanShare => text.CanShare;

    /// <summary>Returns a new command, because a statement can be sent in several transactions.</summary>
    public NpgsqlBatchCommand ToCommand()
    {
        var command = new NpgsqlBatchCommand(text.Sql);
        foreach (var value in _values)
        {
            command.Parameters.Add(
                value is NpgsqlParameter own ? own.Clone() : new() { Value = value }
            );
        }

        return command;
    }

    // The function can reuse or dispose a value before the statement is sent.
    private static object Copy(object? value) =>
        value switch
        {
            null => DBNull.Value,
            IConvertible => value,
            NpgsqlParameter parameter => CopyParameter(parameter),
            Array array => array.Clone(),
            ReadOnlyMemory<byte> bytes => new ReadOnlyMemory<byte>(bytes.ToArray()),
            Memory<byte> bytes => new Memory<byte>(bytes.ToArray()),
            ArraySegment<byte> bytes => new ArraySegment<byte>(bytes.ToArray()),
            JsonElement json => json.Clone(),
            JsonDocument json => JsonDocument.Parse(
                json.RootElement.GetRawText(),
                new() { MaxDepth = int.MaxValue }
            ),
            JsonNode json => json.DeepClone(),
            IList list => CopyList(list),
            Stream or TextReader => throw new ArgumentException(
                "A queued statement cannot read a stream. Pass an array, or use an NpgsqlTransaction."
            ),
            _ => value,
        };

    private static NpgsqlParameter CopyParameter(NpgsqlParameter parameter)
    {
        var copy = parameter.Clone();
        copy.ParameterName = "";
        if (parameter.Value is not null || parameter.GetType() == typeof(NpgsqlParameter))
        {
            copy.Value = Copy(parameter.Value);
        }

        return copy;
    }

    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(List<>))]
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The type is List<T>.")]
    private static object CopyList(IList list) =>
        list.GetType() is { IsGenericType: true } type
        && type.GetGenericTypeDefinition() == typeof(List<>)
            ? Activator.CreateInstance(type, [list])!
            : list;
}
