using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Entities.Maintenance;
using Waverless.Kv;
using Waverless.Runtime.Managed;

namespace Waverless.Storage.Postgres.Tables;

/// <summary>The declaration of a table with the entities of one type.</summary>
/// <param name="Name">Name of the table.</param>
/// <param name="App">The app that stores the entities.</param>
/// <param name="Kind">The type.</param>
/// <param name="Hidden">JSON names of the sensitive members.</param>
/// <param name="ToJson">Converts a stored entity to the JSON of the current type.</param>
internal sealed record EntityTable(
    string Name,
    string App,
    EntityKind Kind,
    ImmutableArray<string> Hidden,
    Func<KvEntry, byte[]> ToJson
)
{
    private const int NameCharsMax = 63;

    /// <summary>Whether the rows contain the names of enums instead of their numbers.</summary>
    public bool HasEnumNames { get; init; }

    /// <summary>The pattern in the registry. It differs for a table with enum names.</summary>
    public string RegisteredPattern => Kind.Pattern.Text + (HasEnumNames ? " (enum names)" : "");

    public static EntityTable Of<T>(string app, string? table)
        where T : class, IEntity<T>
    {
        var type = typeof(T).Name;
        table ??=
            $"{app.Replace('-', '_')}_{JsonNamingPolicy.SnakeCaseLower.ConvertName(type)}".ToLowerInvariant();
        if (
            table is not ([>= 'a' and <= 'z', ..] and { Length: <= NameCharsMax })
            || !table.All(c => c is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '_')
            || table is ['w', 'v', '_', ..] or ['p', 'g', '_', ..]
        )
        {
            throw new ArgumentException(
                $"'{table}' cannot be the table of {type}. Pass a name of up to {NameCharsMax} lower-case "
                    + "letters, digits and '_' that starts with a letter, and not with 'wv_' or 'pg_'.",
                nameof(table)
            );
        }

        var contract = SensitiveContract.Of(T.Entity.Contract);
        return FindLeak(typeof(T), contract) is { } leak
            ? throw new ArgumentException($"{type} cannot have the table '{table}': {leak}")
            : new(table, app, EntityKind<T>.Instance, contract.AsPayload, T.Entity.ToCurrentJson);
    }

    /// <summary>Returns whether a stored key can belong to an entity of the type.</summary>
    public bool Matches(ReadOnlySpan<byte> stored) =>
        Kind.Pattern.Matches(TenantKeys.Local(stored));

    private static string? FindLeak(Type type, SensitiveContract contract)
    {
        var key = type.GetCustomAttribute<EntityAttribute>()?.Key ?? "";
        var inKey = SensitiveMarks
            .Of(type)
            .FirstOrDefault(name =>
                key.Contains($"{{{name}}}", StringComparison.OrdinalIgnoreCase)
            );
        return inKey is not null
                ? $"the sensitive member {inKey} is part of the key. Build the key from an id."
            : contract.AsPayload.Contains(FunctionManifest.WholePayload)
                ? "its converter or extension data makes the whole value sensitive. Move these to a member."
            : contract.IsOpen
                ? "[Sensitive] cannot be found in stored members of type object or of an abstract type. "
                    + "Use a concrete type, [JsonDerivedType] or JsonElement."
            : null;
    }
}
