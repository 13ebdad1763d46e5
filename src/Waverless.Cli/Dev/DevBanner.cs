using Waverless.Apps;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Dev;

/// <summary>Prints the deployed functions and their triggers.</summary>
internal static class DevBanner
{
    public static void Print(CommandOutput output, Uri url, IEnumerable<AppPackage> apps)
    {
        if (output.IsJson)
        {
            return;
        }

        var table = new TextTable("Function", "Started by")
        {
            EmptyText = "No app is deployed yet.",
        };
        foreach (var manifest in apps.Select(app => app.Manifest))
        {
            foreach (var function in manifest.Functions)
            {
                table.Add(
                    new Phrase($"{manifest.Name}/{function.Name}", Tone.Strong),
                    string.Join(", ", TriggersOf(url, manifest.Name, function))
                );
            }
        }

        output.Table(table);
        output.Line("Dashboard  ", new Phrase(new Uri(url, "_waverless").ToString(), Tone.Strong));
        output.Line(new Phrase("Press Ctrl+C to stop. Changed files are reloaded.", Tone.Quiet));
    }

    private static IEnumerable<string> TriggersOf(Uri url, string app, FunctionManifest function)
    {
        if (!function.Http.IsEmpty)
        {
            var methods = string.Join(" or ", function.Http.Select(http => http.Method));
            yield return $"{methods} {new Uri(url, $"{app}/{function.Name}")}";
        }

        if (function.AllKeys is { } set)
        {
            yield return $"all of {set}";
        }

        foreach (var trigger in function.Triggers.Where(trigger => !trigger.IsOfSet))
        {
            yield return $"{trigger.Kind.ToString().ToLowerInvariant()} of {trigger.Pattern}";
        }

        if (function.Timer is { } timer)
        {
            yield return $"timer {timer}";
        }

        if (function.Messages)
        {
            yield return "messages";
        }

        if (function.Rpc)
        {
            yield return "other functions";
        }
    }
}
