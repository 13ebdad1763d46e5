using System.Buffers;
using System.Collections.Immutable;
using System.Security.Claims;
using System.Text.Json;

namespace Waverless.Invocations;

/// <summary>
/// Encodes the route values, headers and user of a request as a single line of JSON, for calls
/// between nodes and for calls that run later. Unknown JSON properties are ignored when reading.
/// </summary>
internal static class RequestValuesJson
{
    private const string Route = "route";
    private const string Headers = "headers";
    private const string User = "user";

    public static byte[] Write(RequestValues values)
    {
        var into = new ArrayBufferWriter<byte>(256);
        using (var json = new Utf8JsonWriter(into))
        {
            json.WriteStartObject();
            if (values.Route is { } route)
            {
                Write(json, Route, route);
            }

            Write(json, Headers, values.Headers);
            if (values.User is { } user)
            {
                json.WriteBase64String(User, Write(user));
            }

            json.WriteEndObject();
        }

        return into.WrittenSpan.ToArray();
    }

    /// <exception cref="JsonException">The text is not valid.</exception>
    public static RequestValues Read(ReadOnlySequence<byte> text)
    {
        using var json = JsonDocument.Parse(text);
        var root = json.RootElement;
        return new RequestValues
        {
            Route = root.TryGetProperty(Route, out var route) ? Read(route) : null,
            Headers = root.TryGetProperty(Headers, out var headers) ? Read(headers) : [],
            User = root.TryGetProperty(User, out var user) ? Read(user.GetBytesFromBase64()) : null,
        };
    }

    private static void Write(
        Utf8JsonWriter json,
        string name,
        ImmutableArray<KeyValuePair<string, string>> values
    )
    {
        json.WriteStartObject(name);
        foreach (var (key, value) in values)
        {
            json.WriteString(key, value);
        }

        json.WriteEndObject();
    }

    private static ImmutableArray<KeyValuePair<string, string>> Read(JsonElement values) =>
        [
            .. values
                .EnumerateObject()
                .Select(value => KeyValuePair.Create(value.Name, value.Value.GetString() ?? "")),
        ];

    private static byte[] Write(ClaimsPrincipal user)
    {
        // Only claims are copied. An identity can also contain the user's authentication token, which
        // the function does not need.
        var claims = new ClaimsPrincipal(
            user.Identities.Select(identity => new ClaimsIdentity(
                identity.Claims,
                identity.AuthenticationType,
                identity.NameClaimType,
                identity.RoleClaimType
            ))
        );
        using var into = new MemoryStream();
        using var writer = new BinaryWriter(into);
        claims.WriteTo(writer);
        writer.Flush();
        return into.ToArray();
    }

    private static ClaimsPrincipal Read(byte[] user)
    {
        using var reader = new BinaryReader(new MemoryStream(user));
        return new ClaimsPrincipal(reader);
    }
}
