using System.CommandLine;
using System.Net.Http.Headers;
using Waverless.Cli.Commands;
using Waverless.Experiments.Load;

namespace Waverless.Cli.Bench;

/// <summary>Arguments and options that describe the request to measure.</summary>
internal static class CallArguments
{
    public static Argument<string?> Target { get; } =
        new("target")
        {
            Description = "app/function, optionally with a query, or a complete URL",
            Arity = ArgumentArity.ZeroOrOne,
        };

    public static Argument<string?> Payload { get; } =
        new("payload")
        {
            Description = "The payload of each call",
            Arity = ArgumentArity.ZeroOrOne,
        };

    public static Option<string> Method { get; } =
        new("--method")
        {
            Description = "The HTTP method",
            DefaultValueFactory = _ => "POST",
            HelpName = "NAME",
        };

    public static Option<string?> Type { get; } =
        new("--type") { Description = "The body's media type", HelpName = "TYPE" };

    public static Option<string[]> Headers { get; } =
        new("--header")
        {
            Description = "A header, such as 'Name: value'. May be repeated",
            HelpName = "HEADER",
        };

    /// <summary>Reads the request from the command-line arguments.</summary>
    /// <exception cref="ToolException">An argument is invalid.</exception>
    public static async Task<HttpCall> ReadAsync(
        CommandRun run,
        string target,
        CancellationToken ct
    )
    {
        using var body = await run.ReadInputAsync(run.GetOptional(Payload), ct);
        return new HttpCall(UrlOf(run, target), MethodOf(run.Get(Method)!))
        {
            Body = body is null ? null : await body.ReadAsByteArrayAsync(ct),
            ContentType = TypeOf(run.Get(Type)),
            Headers = [.. (run.Get(Headers) ?? []).Select(ReadHeader)],
        };
    }

    /// <exception cref="ToolException">The target is invalid.</exception>
    public static Uri UrlOf(CommandRun run, string target)
    {
        // Names of apps contain no colon, so this is a host name with a port.
        var isHost = target.Split('/')[0].Contains(':', StringComparison.Ordinal);
        var text =
            target.Contains("://", StringComparison.Ordinal) ? target
            : isHost ? "http://" + target
            : $"{run.Url.ToString().TrimEnd('/')}/{target.TrimStart('/')}";
        return
            Uri.TryCreate(text, UriKind.Absolute, out var url)
            && (url.Scheme == Uri.UriSchemeHttp || url.Scheme == Uri.UriSchemeHttps)
            ? url
            : throw ToolException.Usage(
                $"'{target}' is not a valid target; expected app/function or a URL."
            );
    }

    /// <exception cref="ToolException">The method is invalid.</exception>
    public static HttpMethod MethodOf(string name)
    {
        try
        {
            return HttpMethod.Parse(name);
        }
        catch (FormatException)
        {
            throw ToolException.Usage(
                $"--method is '{name}'; expected an HTTP method such as GET."
            );
        }
    }

    /// <exception cref="ToolException">The media type is invalid.</exception>
    public static string? TypeOf(string? type) =>
        type is null || MediaTypeHeaderValue.TryParse(type, out _)
            ? type
            : throw ToolException.Usage(
                $"--type is '{type}'; expected a media type such as text/plain."
            );

    private static KeyValuePair<string, string> ReadHeader(string header) =>
        header.Split(':', 2, StringSplitOptions.TrimEntries) is [{ Length: > 0 } name, var value]
            ? new(name, value)
            : throw ToolException.Usage($"--header is '{header}'; expected 'Name: value'.");
}
