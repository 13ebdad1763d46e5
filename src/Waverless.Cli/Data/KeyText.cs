namespace Waverless.Cli.Data;

/// <summary>
/// Formats keys for output. A key that is not valid UTF-8 is shown in base64. Commands accept the same
/// format.
/// </summary>
internal static class KeyText
{
    public const string Base64 = "base64:";

    /// <summary>Returns the key of an entry in a response. Null if the entry has none.</summary>
    public static string? Of(string? key, string? base64) =>
        key ?? (base64 is null ? null : Base64 + base64);

    public static string? Of(string? key, byte[]? binary) =>
        Of(key, binary is null ? null : Convert.ToBase64String(binary));
}
