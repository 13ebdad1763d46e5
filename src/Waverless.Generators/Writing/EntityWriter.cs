using Waverless.Generators.Models;
using Waverless.Generators.Reading;

namespace Waverless.Generators.Writing;

/// <summary>Writes the generated part of an entity.</summary>
internal static class EntityWriter
{
    private const string Namespace = "global::Waverless.Entities";
    private const string Metadata = "global::System.Text.Json.Serialization.Metadata.JsonTypeInfo";

    public static string Write(EntityModel entity)
    {
        var code = SetWriter.Begin();
        if (entity.Namespace.Length > 0)
        {
            code.Open($"namespace {entity.Namespace}");
        }

        code.Open($"partial {entity.Keyword} {entity.Name} : {Namespace}.IEntity<{entity.Type}>");
        WriteType(code, entity);
        code.Line();
        WriteKey(code, entity);
        code.Line();
        WriteFields(code, entity);
        code.Close();
        if (entity.Namespace.Length > 0)
        {
            code.Close();
        }

        return code.ToString();
    }

    private static void WriteType(CodeText code, EntityModel entity)
    {
        code.Line(
                $"static {Namespace}.EntityType<{entity.Type}> {Namespace}.IEntity<{entity.Type}>.Entity "
                    + "{ get; } = new("
            )
            .Indent(1)
            .Line($"{Names.Literal(entity.Pattern)},")
            .Line($"static entity => KeyOf({string.Join(", ", Parts(entity, "entity."))}),");
        if (entity.Json is { } json)
        {
            code.Line($"new {Namespace}.Json.EntityContract()");
            foreach (var call in json.Calls)
            {
                code.Line($"    {call}");
            }

            code.Line($"    .Build<{entity.Type}>()");
        }
        else
        {
            code.Line(
                $"({Metadata}<{entity.Type}>){entity.JsonContext}.Default.GetTypeInfo("
                    + $"typeof({entity.Type}))!"
            );
        }

        foreach (var (index, at) in entity.Indexes.Select((index, at) => (index.Split(','), at)))
        {
            var names = string.Join(", ", index.Select(Names.Literal));
            var properties = index
                .Select(name => entity.Properties.First(one => one.Name == name))
                .ToList();
            var values = string.Concat(
                properties.Select(one =>
                    one.IdType is { } id
                        ? $".Value({Unwrap(id, $"entity.@{one.Name}")})"
                        : $".Value(entity.@{one.Name}{(one.IgnoresCase ? "?.ToUpperInvariant()" : "")})"
                )
            );
            var types = properties.Select(one =>
                $"typeof({(one.IgnoresCase ? "global::System.StringComparer" : one.RuntimeType)})"
            );
            var hashes = string.Concat(properties.Select(one => one.Code));
            var flags =
                (hashes.Length > 0 ? $" Code = \"{hashes}\"," : "")
                + (entity.Unique.Contains(at) ? " IsUnique = true," : "")
                + (at >= entity.DeclaredIndexes ? " IsImplicit = true," : "")
                + (index.All(entity.Copied.Contains) ? " IsCopiedByMigration = true," : "");
            var initializer = flags.Length > 0 ? $" {{{flags.TrimEnd(',')} }}" : "";
            code.Line($", new {Namespace}.EntityIndex<{entity.Type}>(")
                .Line($"    new string[] {{ {names} }},")
                .Line($"    new global::System.Type[] {{ {string.Join(", ", types)} }},")
                .Line($"    static (entity, key) => key{values}){initializer}");
        }

        var parts = entity.Key.Where(piece => piece.Type is not null).ToList();
        var position = parts.FindIndex(part => part.Text == entity.PartitionBy);
        string?[] settings =
        [
            position < 0
                ? null
                : $"Partition = new({Names.Literal(parts[position].Text)}, "
                    + $"typeof({parts[position].Type}), {position}, "
                    + $"static entity => {ValueOf(parts[position], $"entity.@{entity.PartitionBy}")})",
            entity.GetOnly is null ? null : $"GetOnly = {entity.GetOnly}",
        ];
        var assigned = string.Join(", ", settings.OfType<string>());
        code.Indent(-1).Line(assigned.Length == 0 ? ");" : $") {{ {assigned} }};");
    }

    private static void WriteKey(CodeText code, EntityModel entity)
    {
        var parameters = entity
            .Key.Where(piece => piece.Type is not null)
            .Select(piece => $"{piece.Type} {ParameterOf(piece.Text)}");
        code.Line($"/// <summary>Returns the key of a {entity.Name}.</summary>")
            .MarkGenerated()
            .Line(
                $"public static {Namespace}.EntityKey<{entity.Type}> KeyOf("
                    + $"{string.Join(", ", parameters)}) =>"
            )
            .Line($"    new {Namespace}.Keys.EntityKeyWriter()");
        foreach (var piece in entity.Key)
        {
            code.Line(
                piece.Type is null
                    ? $"        .Literal({Names.Literal(piece.Text)})"
                    : $"        .Part({ValueOf(piece, ParameterOf(piece.Text))})"
            );
        }

        code.Line($"        .ToKey<{entity.Type}>();");
    }

    private static void WriteFields(CodeText code, EntityModel entity)
    {
        code.Line($"/// <summary>Indexed properties of {entity.Name}, for queries.</summary>")
            .MarkGenerated()
            .Open("public static class By");
        foreach (var property in entity.Properties)
        {
            var type = $"{Namespace}.EntityField<{entity.Type}, {property.Type}>";
            if (!property.IsIndexed)
            {
                var hint =
                    $"{entity.Name}.{property.Name} has no index. Add [Index] to query by it.";
                code.Line($"[global::System.Obsolete({Names.Literal(hint)}, error: true)]")
                    .Line(
                        "[global::System.ComponentModel.EditorBrowsable("
                            + "global::System.ComponentModel.EditorBrowsableState.Never)]"
                    );
            }

            code.Line($"/// <summary>The property {property.Name}.</summary>")
                .Line(
                    $"public static {type} @{property.Name} {{ get; }} = "
                        + $"new({Names.Literal(property.Name)})"
                        + (property.IgnoresCase ? " { IgnoresCase = true };" : ";")
                );
        }

        code.Close();
    }

    private static IEnumerable<string> Parts(EntityModel entity, string before) =>
        entity.Key.Where(piece => piece.Type is not null).Select(piece => $"{before}@{piece.Text}");

    private static string ValueOf(KeyPiece piece, string code) =>
        piece.IsId ? Unwrap(piece.Type!, code) : code;

    private static string Unwrap(string type, string id) =>
        $"{Namespace}.Keys.EntityKeyWriter.Unwrap(typeof({type}), {id})!";

    private static string ParameterOf(string property) =>
        $"@{char.ToLowerInvariant(property[0])}{property[1..]}";
}
