using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Binary;

namespace Waverless.Scripts.Engine;

/// <summary>Reads and writes the typed values of a script, by the rules of the host's functions.</summary>
internal static class ScriptJson
{
    public static JsonSerializerOptions Options => JsonSerializerOptions.Web;

    public static T? Read<T>(ReadOnlySpan<byte> json) =>
        JsonCodec.Read(json, (JsonTypeInfo<T>)Options.GetTypeInfo(typeof(T)));

    /// <summary>Writes a value. A value that is declared as an object is written by its run-time type.</summary>
    public static byte[] Write<T>(T value) =>
        JsonCodec.Write(value, (JsonTypeInfo<T>)Options.GetTypeInfo(typeof(T)));
}
