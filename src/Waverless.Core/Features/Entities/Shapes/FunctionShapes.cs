using System.Collections.Concurrent;
using System.Text.Json.Serialization.Metadata;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Entities.Shapes;

/// <summary>Compares the enums in the stored work of one app with their record. Thread-safe.</summary>
internal sealed class FunctionShapes(ShapeRecords records, string app)
{
    private readonly ConcurrentDictionary<(string Function, JsonTypeInfo Type), string?> _results =
    [];
    private volatile ShapeFacts? _facts;

    private KvKey Key => ShapeRecords.KeyOf(app, "functions");

    /// <summary>Compares and records the types that the functions declare.</summary>
    /// <param name="uses">The types, with their function and their use, such as <c>input</c>.</param>
    /// <param name="hasWorkflows">Whether <see cref="FindChange"/> needs the record.</param>
    /// <exception cref="MisfitException">An enum has an undeclared change.</exception>
    /// <exception cref="StorageException">The record is unavailable.</exception>
    public async Task CheckAsync(
        List<(string Function, string Use, JsonTypeInfo Type)> uses,
        bool hasWorkflows
    )
    {
        if (hasWorkflows || AcceptAll(ShapeFacts.Empty) != ShapeFacts.Empty)
        {
            _facts = await records.ChangeAsync(Key, AcceptAll);
        }

        ShapeFacts AcceptAll(ShapeFacts facts) =>
            uses.Aggregate(facts, (all, one) => Accept(all, one.Function, one.Use, one.Type));
    }

    /// <summary>Describes an undeclared change of a type that a workflow records. Otherwise null.</summary>
    public string? FindChange(string function, JsonTypeInfo type) =>
        _facts is null
            ? null
            : _results.GetOrAdd(
                (function, type),
                static (use, own) => own.Compare(use.Function, use.Type),
                this
            );

    private ShapeFacts Accept(ShapeFacts facts, string function, string use, JsonTypeInfo type)
    {
        try
        {
            return facts.Accept(
                $"{function} {use}".Replace('.', ' '),
                JsonCodec.Of(type).Shape,
                hasMembers: false
            );
        }
        catch (MisfitException misfit)
        {
            throw new MisfitException(
                $"The stored work of '{app}/{function}' does not fit its {use}. {misfit.Message}"
            );
        }
    }

    private static string NameOf(Type type) =>
        type.IsArray
            ? $"array of {NameOf(type.GetElementType()!)}"
            : string.Join(' ', type.GenericTypeArguments.Select(NameOf).Prepend(type.Name));

    private string? Compare(string function, JsonTypeInfo type)
    {
        var use = $"type {NameOf(type.Type)}";
        var known = _facts!;
        try
        {
            if (Accept(known, function, use, type) == known)
            {
                return null;
            }
        }
        catch (MisfitException misfit)
        {
            return misfit.Message;
        }

        // The code of a workflow cannot wait for a commit.
        records.Tasks.Start(async () =>
        {
            try
            {
                _facts = await records.ChangeAsync(
                    Key,
                    stored => Accept(stored, function, use, type)
                );
            }
            catch (MisfitException misfit)
            {
                _results[(function, type)] = misfit.Message;
            }
            catch (StorageException)
            {
                // The next use repeats the attempt.
                _results.TryRemove((function, type), out _);
            }
        });
        return null;
    }
}
