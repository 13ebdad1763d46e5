using System.Collections.Immutable;

namespace Waverless.Apps.Reading;

/// <summary>Reads the HTTP triggers of a function.</summary>
internal static class HttpReader
{
    private const string Any = "http.any";

    /// <summary>Returns a trigger for each verb that has its own key or is covered by 'http.any'.</summary>
    /// <param name="context">Receives the errors.</param>
    /// <param name="fields">Keys of the function.</param>
    /// <param name="any">Trigger for all other methods. Null if there is none.</param>
    public static ImmutableArray<HttpTrigger> Read(
        ManifestContext context,
        Fields fields,
        out HttpTrigger? any
    )
    {
        any = fields[Any] is { } all ? ReadCall(context, all, HttpVerb.Post) : null;
        var http = ImmutableArray.CreateBuilder<HttpTrigger>();
        foreach (var entry in fields.Entries)
        {
            var verb = ManifestKeys.Http.IndexOf(entry.Name);
            if (verb >= 0 && ReadCall(context, entry, (HttpVerb)verb) is { } trigger)
            {
                http.Add(trigger);
            }
        }

        for (var verb = 0; any is not null && verb < ManifestKeys.Http.Length; verb++)
        {
            if (fields[ManifestKeys.Http[verb]] is null)
            {
                http.Add(any with { Verb = (HttpVerb)verb });
            }
        }

        return http.ToImmutable();
    }

    private static HttpTrigger? ReadCall(ManifestContext context, YamlEntry entry, HttpVerb verb)
    {
        var (what, isAny, scalars) = ($"'{entry.Name}'", entry.Name == Any, context.Scalars);
        var fields = Fields.Of(entry.Value, ManifestKeys.HttpCall, what, context.Errors);
        if (!isAny && (fields["call"] ?? fields["paths"] ?? fields["stream"]) is null)
        {
            const string Expected = "call: direct or call: indirect";
            if (entry.Value is YamlMapping { Entries.IsEmpty: true } or YamlScalar { IsNull: true })
            {
                context.Errors.Add(entry.Key, $"{what} has no 'call'", Expected);
            }
            else
            {
                // A trigger would expose a function that was unreachable in 1.0.0.
                var reason = $"{what} has no 'call', so no request starts the function";
                context.Errors.AddWarning(entry.Key, reason, Expected);
            }

            return null;
        }

        var kind = (CallKind?)scalars.Word(fields["call"], "indirect", "direct");
        var trigger = new HttpTrigger(verb, kind ?? CallKind.Indirect)
        {
            IsAny = isAny,
            IsCgi = scalars.Word(fields["answer"], "body", "cgi") == 1,
            HasAnswer = fields["answer"] is not null,
            IgnoresAsync = scalars.Word(fields["respond_async"], "true", "false") == 1,
            OwnsPaths = scalars.Word(fields["paths"], "true", "false") is { } word
                ? word == 0
                : null,
            Stream = (StreamMode?)scalars.Word(fields["stream"], "false", "true", "duplex"),
        };
        var indirectOnly = trigger.IsCgi ? fields["answer"] : fields["paths"] ?? fields["stream"];
        if (kind == CallKind.Direct && indirectOnly is not null)
        {
            var reason = $"'{indirectOnly.Name}' has no effect with 'call: direct'";
            context.Errors.Add(indirectOnly.Key, reason, "'call: indirect'");
        }

        return trigger;
    }
}
