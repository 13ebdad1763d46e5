namespace Waverless.Apps.Reading;

/// <summary>A node of a YAML document and its position.</summary>
internal abstract record YamlNode(int Line, int Column)
{
    /// <summary>Description of the value, for use in error messages.</summary>
    public abstract string Kind { get; }
}
