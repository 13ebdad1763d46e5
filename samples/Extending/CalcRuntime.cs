using System.Globalization;
using System.Text;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Runtime;

namespace Extending;

/// <summary>Runs apps whose code is an <c>app.calc</c> file with one formula for each function.</summary>
internal sealed class CalcRuntime(IOptions<WaverlessOptions> options) : IFunctionRuntime
{
    private const string Artifact = "app.calc";

    public string Name => "calc";

    public IReadOnlyCollection<string> ArtifactFiles => [Artifact];

    public ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct)
    {
        var formulas = new Dictionary<string, string[]>();
        var errors = new List<string>();
        var lines = Encoding.UTF8.GetString(version.Package.Files[Artifact].Span).Split('\n');
        foreach (var (index, line) in lines.Index())
        {
            var words = Words(line.Split('#')[0]);
            var isValid =
                words is []
                || (
                    words is [var name, "=", .. var formula]
                    && IsFormula(formula)
                    && formulas.TryAdd(name, formula)
                );
            if (!isValid)
            {
                errors.Add($"{Artifact} line {index + 1}: expected a new name, '=' and a formula.");
            }
        }

        errors.AddRange(
            from function in version.Package.Manifest.Functions
            where !formulas.ContainsKey(function.Name)
            select $"{Artifact} has no formula for '{function.Name}'."
        );
        return errors.Count > 0
            ? throw new AppRejectedException(version.App, AppRejectionCode.ArtifactInvalid, errors)
            : new(new CalcApp(formulas, options.Value.NodeId ?? 1));
    }

    public static string[] Words(string text) =>
        text.Split([' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns whether every word is known and has its operands, and one value remains.</summary>
    private static bool IsFormula(string[] words)
    {
        var depth = 0;
        foreach (var word in words)
        {
            depth = word switch
            {
                "+" or "*" or "/" => depth - 1,
                "sum" or ['!', _, ..] => depth,
                "input" or ['@', _, ..] => depth + 1,
                _ => decimal.TryParse(word, NumberStyles.Float, CultureInfo.InvariantCulture, out _)
                    ? depth + 1
                    : 0,
            };
            if (depth < 1)
            {
                return false;
            }
        }

        return depth == 1;
    }
}
