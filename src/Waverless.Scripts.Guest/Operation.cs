using System.Buffers;
using System.Text;
using System.Text.Json;
using Waverless.Scripts.Engine;

namespace Waverless.Scripts;

/// <summary>Builds and sends one operation of the script protocol. Null arguments are omitted.</summary>
#pragma warning disable CA1001 // Sending disposes the writer, which holds only memory.
internal sealed class Operation
#pragma warning restore CA1001
{
    public static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly Utf8JsonWriter _json;
    private readonly string _name;

    public Operation(string name)
    {
        _name = name;
        _json = new(_buffer);
        _json.WriteStartObject();
    }

    public Operation With(string name, string? value)
    {
        if (value is not null)
        {
            // The writer would replace a lone surrogate, which would make different keys equal.
            _json.WriteString(name, StrictUtf8.GetBytes(value));
        }

        return this;
    }

    public Operation With(string name, double? value)
    {
        if (value is { } number)
        {
            _json.WriteNumber(name, number);
        }

        return this;
    }

    public Operation With(string name, TimeSpan? value) => With(name, value?.TotalMilliseconds);

    public Operation With(string name, bool value)
    {
        if (value)
        {
            _json.WriteBoolean(name, true);
        }

        return this;
    }

    public Operation WithHeaders(IEnumerable<KeyValuePair<string, string>> headers)
    {
        _json.WriteStartArray("headers");
        foreach (var (name, value) in headers)
        {
            _json.WriteStartArray();
            _json.WriteStringValue(name);
            _json.WriteStringValue(value);
            _json.WriteEndArray();
        }

        _json.WriteEndArray();
        return this;
    }

    public JsonElement Ask() => Check(Host.Ask(_name, Finish())).Parse();

    public ReadOnlyMemory<byte> AskForBody() => Check(Host.Ask(_name, Finish())).Body;

    public async Task<HostReply> SendAsync(byte[]? body = null, CancellationToken ct = default) =>
        Check(await Host.CallAsync(_name, Finish(), body, ct));

    /// <summary>Sends an array of bytes unchanged, and any other payload as JSON.</summary>
    public Task<HostReply> SendPayloadAsync(object? payload) =>
        With("binary", payload is byte[])
            .SendAsync(payload is null ? null : payload as byte[] ?? ScriptJson.Write(payload));

    private static HostReply Check(HostReply reply)
    {
        if (!reply.IsError)
        {
            return reply;
        }

        var error = reply.Parse();
        throw new HostException(error.Text("code")!, error.Text("message")!);
    }

    private ReadOnlySpan<byte> Finish()
    {
        _json.WriteEndObject();
        _json.Dispose();
        return _buffer.WrittenSpan;
    }
}

/// <summary>Reads the replies of operations.</summary>
internal static class Replies
{
    public static JsonElement Parse(this HostReply reply) => JsonElement.Parse(reply.Json);

    /// <summary>Reads the body as JSON. An empty body is read as <c>null</c>.</summary>
    public static T Read<T>(this HostReply reply) =>
        ScriptJson.Read<T>(reply.Body is [] ? "null"u8 : reply.Body)!;

    public static string? Text(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var value)
            ? value.GetString()
            : null;

    public static IEnumerable<KeyValuePair<string, string>> Headers(this JsonElement json)
    {
        foreach (var pair in json.GetProperty("headers").EnumerateArray())
        {
            yield return new(pair[0].GetString()!, pair[1].GetString()!);
        }
    }
}
