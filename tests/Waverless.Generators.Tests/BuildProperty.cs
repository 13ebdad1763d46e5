using System.Diagnostics.CodeAnalysis;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Waverless.Generators;

/// <summary>The options of a project with one build property, and any that are <c>true</c>.</summary>
internal sealed class BuildProperty(string name, object setting, params string[] enabled)
    : AnalyzerConfigOptionsProvider
{
    public override AnalyzerConfigOptions GlobalOptions { get; } =
        new Properties(name, setting, enabled);

    public override AnalyzerConfigOptions GetOptions(SyntaxTree tree) => GlobalOptions;

    public override AnalyzerConfigOptions GetOptions(AdditionalText textFile) => GlobalOptions;

    private sealed class Properties(string name, object setting, string[] enabled)
        : AnalyzerConfigOptions
    {
        public override bool TryGetValue(string key, [NotNullWhen(true)] out string? value)
        {
            value = key == $"build_property.{name}" ? $"{setting}" : null;
            value ??= enabled.Any(one => key == $"build_property.{one}") ? "true" : null;
            return value is not null;
        }
    }
}
