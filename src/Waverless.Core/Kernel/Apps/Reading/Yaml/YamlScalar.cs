namespace Waverless.Apps.Reading;

internal sealed record YamlScalar(string Value, bool IsPlain, int Line, int Column)
    : YamlNode(Line, Column)
{
    public override string Kind => IsNull ? "nothing" : $"'{Shorten(Value)}'";

    /// <summary>Whether the value is missing or is a YAML word for null.</summary>
    public bool IsNull => IsPlain && Value is ("" or "~" or "null" or "Null" or "NULL");

    /// <summary>Shortens a value to at most 80 characters for messages.</summary>
    public static string Shorten(string value) => value.Length <= 80 ? value : value[..77] + "...";
}
