using System.Runtime.InteropServices;
using System.Text.Json;

namespace Waverless.Serialization;

/// <summary>Replaces the former names in JSON. All other bytes stay, also the marks of scripts.</summary>
internal sealed class Renaming
{
    private readonly List<(int Start, int Length, byte[] Name)> _edits = [];
    private readonly byte[] _json;
    private readonly bool _isReplaced;

    private Renaming(byte[] json, bool isReplaced)
    {
        _json = json;
        _isReplaced = isReplaced;
    }

    /// <summary>Returns the JSON with the current names. Invalid JSON stays unchanged.</summary>
    /// <param name="json">The JSON.</param>
    /// <param name="shape">Shape of the type that reads the JSON.</param>
    /// <param name="isReplaced">Whether a save overwrites the values, so that they can differ.</param>
    /// <exception cref="MisfitException">A former and a current name have different values.</exception>
    public static byte[] Apply(ReadOnlySpan<byte> json, ValueShape shape, bool isReplaced = false)
    {
        var renaming = new Renaming(json.ToArray(), isReplaced);
        try
        {
            using var document = shape.Parse(renaming._json);
            renaming.Visit(document.RootElement, shape);
        }
        catch (Exception invalid) when (Misfit.IsInvalidJson(invalid))
        {
            return renaming._json;
        }

        return renaming._edits is [] ? renaming._json : renaming.Write();
    }

    private byte[] Write()
    {
        var written = new List<byte>(_json.Length);
        var end = 0;
        foreach (var (start, length, name) in _edits.OrderBy(edit => edit.Start))
        {
            written.AddRange(_json.AsSpan(end, start - end));
            written.AddRange(name);
            end = start + length;
        }

        written.AddRange(_json.AsSpan(end));
        return [.. written];
    }

    private void Replace(ReadOnlySpan<byte> text, byte[] name)
    {
        _ = _json.AsSpan().Overlaps(text, out var start);
        _edits.Add((start, text.Length, name));
    }

    private void Visit(JsonElement json, ValueShape shape)
    {
        if (json.ValueKind == JsonValueKind.Object && shape.IsObject)
        {
            VisitObject(json, shape.SubtypeOf(json));
        }
        else if (json.ValueKind == JsonValueKind.String && shape.Contract.Type.IsEnum)
        {
            if (FormerMember.Find(shape.Former, json.GetString()!)?.Current is { } current)
            {
                Replace(
                    JsonMarshal.GetRawUtf8Value(json)[1..^1],
                    System.Text.Encoding.UTF8.GetBytes(current)
                );
            }
        }
        else
        {
            foreach (var item in shape.ItemsIn(json))
            {
                Visit(item.Json, item.Shape);
            }
        }
    }

    private void VisitObject(JsonElement json, ValueShape shape)
    {
        foreach (
            var names in json.EnumerateObject()
                .GroupBy(one => shape.Find(one.Name) ?? shape.FindSuccessor(one.Name))
        )
        {
            if (names.Key is not { } member)
            {
                continue;
            }

            var given = Choose([.. names], shape);
            if (shape.Find(given.Name) is null)
            {
                // Under the former name, the serializer skips the other values.
                var former = JsonMarshal.GetRawUtf8PropertyName(given);
                Replace(former, member.Utf8Name);
                foreach (var other in names.Where(one => shape.Find(one.Name) is not null))
                {
                    Replace(JsonMarshal.GetRawUtf8PropertyName(other), former.ToArray());
                }
            }

            if (member.Value is { } value)
            {
                Visit(given.Value, value);
            }
        }
    }

    /// <summary>Returns the property that has the value of a member.</summary>
    private JsonProperty Choose(List<JsonProperty> names, ValueShape shape)
    {
        if (names.TrueForAll(one => shape.Find(one.Name) is not null))
        {
            return names[^1];
        }

        var values = names.FindAll(one => one.Value.ValueKind != JsonValueKind.Null);
        var chosen = values is [] ? names[0] : values[0];
        var other = values.FindIndex(one => !JsonElement.DeepEquals(one.Value, chosen.Value));
        return other < 0 || _isReplaced
            ? chosen
            : throw new MisfitException(
                $"The JSON has different values for '{chosen.Name}' and '{values[other].Name}', which are "
                    + $"names of the same member of {shape.Contract.Type.Name}. Store the correct value."
            );
    }
}
