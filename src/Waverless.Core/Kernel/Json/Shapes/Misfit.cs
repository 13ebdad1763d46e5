using System.Runtime.InteropServices;
using System.Text.Json;

namespace Waverless.Serialization;

/// <summary>Finds an object that has an unknown member, and lacks one that would be read as zero.</summary>
/// <remarks>Either alone is a removed or an added member. The texts quote no values.</remarks>
/// <param name="ignores">Accepts an unknown member by its path. Null accepts none.</param>
internal sealed class Misfit(Predicate<string>? ignores)
{
    private const int NameCharsMax = 64;

    /// <summary>Accepts all unknown members.</summary>
    public static Predicate<string> IgnoreAll { get; } = static _ => true;

    /// <summary>Returns the JSON with the current names of its members.</summary>
    /// <param name="json">A value. The serializer reports invalid JSON later.</param>
    /// <param name="shape">Shape of the type that reads the value.</param>
    /// <param name="ignores">Accepts an unknown member by its path, such as <c>lines[].note</c>.</param>
    /// <exception cref="MisfitException">The JSON does not fit the type.</exception>
    public static ReadOnlySpan<byte> Fit(
        ReadOnlySpan<byte> json,
        ValueShape? shape,
        Predicate<string>? ignores
    ) =>
        shape is null || ShapeScan.Run(json, shape) != ScanResult.Undecided
            ? json
            : Search(json, shape, ignores);

    /// <summary>Does the work of <see cref="Fit"/> without the scan.</summary>
    public static byte[] Search(
        ReadOnlySpan<byte> json,
        ValueShape shape,
        Predicate<string>? ignores
    )
    {
        var current = Renaming.Apply(json, shape);
        try
        {
            using var document = shape.Parse(current);
            new Misfit(ignores).Visit(document.RootElement, shape, "");
        }
        catch (Exception invalid) when (IsInvalidJson(invalid))
        {
            // The serializer's error has the position.
        }

        return current;
    }

    /// <summary>Returns whether parsing has failed, or a name is not valid text.</summary>
    public static bool IsInvalidJson(Exception failure) =>
        failure is (JsonException and not MisfitException) or InvalidOperationException;

    /// <summary>Returns the path of a member.</summary>
    public static string PathOf(string owner, string name) =>
        owner is "" ? name : $"{owner}.{name}";

    /// <summary>Shortens a name from JSON for an error message.</summary>
    public static string Shorten(string name) =>
        name.Length <= NameCharsMax ? name : $"{name[..NameCharsMax]}...";

    private void Visit(JsonElement json, ValueShape shape, string path)
    {
        if (json.ValueKind == JsonValueKind.Object && shape.IsObject)
        {
            VisitObject(json, shape.SubtypeOf(json), path);
            return;
        }

        foreach (var item in shape.ItemsIn(json))
        {
            Visit(item.Json, item.Shape, path + "[]");
        }
    }

    private void VisitObject(JsonElement json, ValueShape shape, string path)
    {
        var lacking = shape.Members.Where(one => one.CanBeNeeded).ToList();
        var unknown = new List<string>();
        foreach (var given in json.EnumerateObject())
        {
            if (shape.Find(given.Name) is { } member)
            {
                lacking.Remove(member);
                if (member.Value is { } value)
                {
                    Visit(given.Value, value, PathOf(path, member.Name));
                }
            }
            else if (
                shape.IsUnknown(given.Name)
                && ignores?.Invoke(PathOf(path, given.Name)) != true
            )
            {
                unknown.Add(Shorten(given.Name));
            }
        }

        if (
            unknown is [var first, ..]
            && lacking.Find(one => !HasInitializer(one, json, shape)) is { } needed
        )
        {
            var type = shape.Contract.Type.Name;
            throw new MisfitException(
                $"The JSON has the member '{PathOf(path, first)}', which {type} does not have, and lacks "
                    + $"'{PathOf(path, needed.Name)}'. If the member was renamed, add "
                    + $"{new FormerMember(first, needed.DeclaredName)} to {type}. Otherwise, give "
                    + $"{needed.DeclaredName} a default value or make it nullable."
            );
        }
    }

    /// <summary>Returns whether a missing member gets another value than zero or null.</summary>
    private static bool HasInitializer(ShapeMember member, JsonElement json, ValueShape shape)
    {
        if (
            member.Property
            is { IsRequired: true }
                or { AssociatedParameter.IsMemberInitializer: false }
        )
        {
            return false;
        }

        try
        {
            var value = json.Deserialize(shape.Contract)!;
            InitDefaults.Of(shape.Contract)?.Apply(value, JsonMarshal.GetRawUtf8Value(json));
            return member.Property!.Get is { } get
                && !InitDefaults.IsZero(get(value), member.Property.PropertyType);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The type's own code rejects the incomplete object.
            return false;
        }
    }
}

/// <summary>Thrown if JSON is valid, but only another version of the code can read it correctly.</summary>
internal sealed class MisfitException(string message) : JsonException(message);
