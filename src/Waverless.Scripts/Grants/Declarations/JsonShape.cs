using System.Text.Json;

namespace Waverless.Scripts.Grants;

/// <summary>The JSON of a parameter, result or member, independent of a script's language.</summary>
internal abstract record JsonShape
{
    public bool IsNullable { get; init; }

    /// <summary>Returns the named types that values of these shapes can contain.</summary>
    /// <param name="roots">The shapes.</param>
    /// <param name="isInput">Whether to skip the members that JSON cannot set.</param>
    public static List<NamedType> TypesIn(IEnumerable<JsonShape> roots, bool isInput)
    {
        var (found, open) = (new List<NamedType>(), new Queue<JsonShape>(roots));
        while (open.TryDequeue(out var shape))
        {
            if (shape is CollectionShape collection)
            {
                open.Enqueue(collection.Item);
            }
            else if (shape is NamedShape { Type: var type } && !found.Contains(type))
            {
                found.Add(type);
                if (type is ObjectType owner)
                {
                    owner
                        .Members.FindAll(member => member.CanSet || !isInput)
                        .ForEach(member => open.Enqueue(member.Shape));
                    owner.Cases.ForEach(one => open.Enqueue(new NamedShape(one.Type)));
                }
            }
        }

        return found;
    }
}

/// <summary>JSON that a contract does not describe, such as that of a custom converter.</summary>
internal sealed record UnknownShape : JsonShape;

/// <summary>A value of a .NET type that C# scripts also have.</summary>
internal sealed record ScalarShape(Type Type, string TypeScript) : JsonShape;

/// <summary>A dictionary, or a list if the key is null.</summary>
internal sealed record CollectionShape(JsonShape Item, JsonShape? Key) : JsonShape;

internal sealed record NamedShape(NamedType Type) : JsonShape;

/// <summary>A type that gets a declaration.</summary>
internal abstract class NamedType(Type type)
{
    public Type Type => type;
}

internal sealed class EnumType(Type type) : NamedType(type)
{
    public List<(string Name, Int128 Number, JsonElement Json)> Values { get; } = [];

    public bool IsFlags { get; } = type.IsDefined(typeof(FlagsAttribute), inherit: false);

    public bool IsText => Values.Exists(value => value.Json.ValueKind == JsonValueKind.String);
}

internal sealed class ObjectType(Type type) : NamedType(type)
{
    public List<ObjectMember> Members { get; } = [];

    /// <summary>The subtypes, with their discriminators. Null for a subtype without one.</summary>
    public List<(ObjectType Type, JsonElement? Tag)> Cases { get; } = [];

    /// <summary>Name of the member that selects a subtype. Null if there are no subtypes.</summary>
    public string? Discriminator { get; init; }

    /// <summary>Whether the type keeps members that it does not declare.</summary>
    public bool IsOpen { get; init; }

    public bool CanBeRead { get; init; }

    public StringComparison Comparison { get; init; }
}

internal sealed record ObjectMember(string JsonName, string Name, JsonShape Shape)
{
    public bool CanSet { get; init; }

    public bool IsRequired { get; init; }

    /// <summary>Whether the host can leave the member out of a result.</summary>
    public bool CanBeOmitted { get; init; }

    /// <summary>Position in the constructor. Null if the constructor does not take the member.</summary>
    public int? Position { get; init; }

    /// <summary>Default of the constructor's parameter. Null if there is none.</summary>
    public object? Default { get; init; }
}
