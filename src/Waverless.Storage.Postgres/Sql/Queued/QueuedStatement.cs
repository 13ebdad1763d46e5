using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using Npgsql;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>A statement with the values that it had when it was queued.</summary>
internal readonly struct QueuedStatement(StatementText text, object?[] values)
{
    private readonly object?[] _values = Array.ConvertAll(values, Copy);

    public bool CanShare => text.CanShare;

    /// <summary>Returns a new command, because a statement can be sent in several transactions.</summary>
    public NpgsqlBatchCommand ToCommand()
    {
        var command = new NpgsqlBatchCommand(text.Sql);
        foreach (var value in _values)
        {
            var parameter =
                (value as NpgsqlParameter)?.Clone() ?? new() { Value = value ?? DBNull.Value };
            if (text.IsInterpolated)
            {
                parameter.ParameterName = "";
            }

            command.Parameters.Add(parameter);
        }

        return command;
    }

    // The function can reuse or dispose a value before the statement is sent.
    private static object? Copy(object? value) =>
        value switch
        {
            null or IConvertible => value,
            NpgsqlParameter parameter => CopyParameter(parameter),
            object?[] array => CopyItems((IList)array.Clone()),
            Array or BitArray => ((ICloneable)value).Clone(),
            Dictionary<string, string?> pairs => new Dictionary<string, string?>(pairs),
            ReadOnlyMemory<byte> bytes => new ReadOnlyMemory<byte>(bytes.ToArray()),
            Memory<byte> bytes => new Memory<byte>(bytes.ToArray()),
            ArraySegment<byte> bytes => new ArraySegment<byte>(bytes.ToArray()),
            JsonElement json => json.Clone(),
            JsonDocument json => JsonDocument.Parse(
                json.RootElement.GetRawText(),
                new() { MaxDepth = int.MaxValue }
            ),
            JsonNode json => json.DeepClone(),
            IEnumerable when value.GetType().IsGenericType => CopyGeneric(value),
            Stream or TextReader => throw new ArgumentException(
                "A queued statement cannot read a stream. Pass an array, or use an NpgsqlTransaction."
            ),
            _ => value,
        };

    private static NpgsqlParameter CopyParameter(NpgsqlParameter parameter)
    {
        var copy = parameter.Clone();
        copy.Value = Copy(parameter.Value);
        return copy;
    }

    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(List<>))]
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The type is List<T>.")]
    private static object CopyGeneric(object items)
    {
        var kind = items.GetType().GetGenericTypeDefinition();
        if (kind == typeof(List<>))
        {
            return CopyItems((IList)Activator.CreateInstance(items.GetType(), [items])!);
        }

        return
            kind == typeof(ArraySegment<>) || (items is IList && kind != typeof(ImmutableArray<>))
            ? throw new ArgumentException(
                $"A queued statement cannot copy a '{items.GetType()}'. Call ToArray() on the value."
            )
            : items;
    }

    private static IList CopyItems(IList items)
    {
        for (var index = 0; index < items.Count; index++)
        {
            items[index] = Copy(items[index]);
        }

        return items;
    }
}
