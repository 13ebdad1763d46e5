namespace Waverless.RabbitMQ;

/// <summary>Selects the format of each message of a queue, and checks the message's type.</summary>
/// <param name="options">The declarations of the queue.</param>
/// <param name="parameter">The type as which the function reads a body. Null if it has none.</param>
internal sealed class QueueFormat(QueueOptions options, Type? parameter)
{
    // The inbox refuses a larger body, which is then set aside with its envelope.
    private const int BodyBytesMax = 1024 * 1024;

    private const string RawHint =
        "To receive bodies unchanged, set IsRaw in the options of the queue.";

    public QueueOrder Order => options.Order;

    private string? Urn => field ??= parameter is null ? null : MassTransitNames.UrnOf(parameter);

    public Envelope Read(Envelope raw, string? encoding, Dictionary<string, string> headers)
    {
        if (options.IsRaw || raw.Payload.Length > BodyBytesMax)
        {
            return raw;
        }

        try
        {
            RequireUtf8("content encoding", encoding is "identity" or "binary" ? null : encoding);
            RequireUtf8("charset", CharsetOf(raw.ContentType));
            var opened = Open(raw, headers);
            RequireKnownContent(opened);

            // The dead letter of another type has the content, so that its replay runs with values.
            return opened with
            {
                Error = FindTypeError(opened),
            };
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // An exception would return the message to the queue, and block the later ones.
            return raw with { Error = $"{e.Message.TrimEnd('.')}. {RawHint}" };
        }
    }

    private static string? CharsetOf(string? contentType) =>
        contentType
            ?.Split(';')
            .Select(one => one.Split('=', 2, StringSplitOptions.TrimEntries))
            .FirstOrDefault(one => one[0].Equals("charset", StringComparison.OrdinalIgnoreCase))
            ?[^1].Trim('"');

    private static void RequireUtf8(string property, string? name)
    {
        if (name?.ToUpperInvariant() is not (null or "" or "UTF-8" or "UTF8" or "US-ASCII"))
        {
            throw new FormatException($"It has the {property} '{name}'; expected UTF-8 or none.");
        }
    }

    private Envelope Open(Envelope raw, Dictionary<string, string> headers)
    {
        var type = JsonBody.MediaTypeOf(raw.ContentType);
        if (type.StartsWith("application/cloudevents", StringComparison.Ordinal))
        {
            return type == CloudEventFormat.MediaType
                ? CloudEventFormat.OpenStructured(raw.Payload)
                : throw new FormatException(
                    $"It has the content type '{type}'; expected one event as JSON."
                );
        }

        if (type == MassTransitFormat.MediaType)
        {
            return MassTransitFormat.Open(raw.Payload)
                ?? throw new FormatException(
                    "A MassTransit envelope needs 'message' and 'messageType'."
                );
        }

        return headers.Keys.Any(one =>
                CloudEventFormat.AttributeOf(one) == CloudEventFormat.Version
            )
                ? CloudEventFormat.OpenBinary(raw, headers)
            : headers.ContainsKey(MassTransitFormat.TypeHeader)
                ? MassTransitFormat.OpenRaw(raw, headers)
            : options.Urns.Count > 0 && MassTransitFormat.Open(raw.Payload) is { } envelope
                ? envelope
            : options.EventTypes.Count > 0 ? CloudEventFormat.OpenStructured(raw.Payload)
            : raw;
    }

    private void RequireKnownContent(Envelope opened)
    {
        RequireUtf8("charset", CharsetOf(opened.ContentType));
        var type = JsonBody.MediaTypeOf(opened.ContentType);
        if (
            type
                is not (
                    ""
                    or JsonBody.MediaType
                    or "text/json"
                    or "text/plain"
                    or "application/octet-stream"
                )
            && !(opened.IsCloudEvent && (options.HasTypes || JsonBody.IsJson(type)))
        )
        {
            throw new FormatException($"It has the unknown content type '{type}'.");
        }
    }

    private string? FindTypeError(Envelope opened)
    {
        if (opened.Types is not [var type, ..])
        {
            return null;
        }

        var isAccepted = options.HasTypes
            ? (opened.IsCloudEvent ? options.EventTypes : options.Urns).Overlaps(opened.Types)
            : opened.IsCloudEvent || Urn is null || opened.Types.Contains(Urn);
        if (isAccepted)
        {
            return null;
        }

        var expected = options.HasTypes
            ? string.Join("' or '", options.Urns.Concat(options.EventTypes))
            : $"{parameter}";
        var method = opened.IsCloudEvent
            ? nameof(options.FromCloudEvents)
            : nameof(options.FromMassTransit);
        return $"It has the type '{type}'; expected '{expected}'. If the function can read it, add "
            + $"{method}(\"{type}\") to the options of the queue.";
    }
}
