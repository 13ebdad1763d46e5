using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;
using static Waverless.Generators.Workflows.CleanupFindings;

namespace Waverless.CodeFixes;

/// <summary>Declares work as clean-up, or keeps a cancellation out of a handler.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp, Name = nameof(CleanupFixProvider))]
[Shared]
public sealed class CleanupFixProvider : CodeFixProvider
{
    private const string Wrap = "Wrap in 'Cleanup'";
    private const string Filter = "Do not catch the cancellation";

    /// <inheritdoc/>
    public override ImmutableArray<string> FixableDiagnosticIds { get; } =
        ImmutableArray.Create(BareCleanup, CleanupOrRetry);

    /// <inheritdoc/>
    public override FixAllProvider GetFixAllProvider() => FixAllProvider.Create(FixAllAsync);

    /// <inheritdoc/>
    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var file = await SourceFile
            .ReadAsync(context.Document, context.CancellationToken)
            .ConfigureAwait(false);
        foreach (var finding in context.Diagnostics)
        {
            // `dotnet format` applies the first fix of one finding to all findings with its id.
            var wrap = WrapAll(file, [finding]);
            if (finding.Id == CleanupOrRetry)
            {
                Offer(Filter, FilterAll(file, [finding]), finding);
                Offer(Wrap, wrap, finding);
            }
            else if (wrap.Count > 0)
            {
                Offer(Wrap, wrap, finding);
                if (finding.Properties.ContainsKey(CatchesFailures))
                {
                    Offer(Filter, FilterAll(file, [finding]), finding);
                }
            }
        }

        void Offer(string title, List<TextChange> edits, Diagnostic finding)
        {
            if (edits.Count > 0)
            {
                context.RegisterCodeFix(
                    CodeAction.Create(
                        title,
                        _ => Task.FromResult(context.Document.WithText(file.With(edits))),
                        title
                    ),
                    finding
                );
            }
        }
    }

    /// <summary>Never wraps a possible retry, and never filters a handler with clean-up.</summary>
    private static async Task<Document?> FixAllAsync(
        FixAllContext context,
        Document document,
        ImmutableArray<Diagnostic> findings
    )
    {
        var file = await SourceFile
            .ReadAsync(document, context.CancellationToken)
            .ConfigureAwait(false);
        var retries = findings.Where(one =>
            one.Properties.ContainsKey(CatchesFailures) && !one.Properties.ContainsKey(HasCleanup)
        );
        var edits =
            context.CodeActionEquivalenceKey == Filter
            || !context.DiagnosticIds.Contains(BareCleanup)
                ? FilterAll(file, context.CodeActionEquivalenceKey == Wrap ? [] : retries)
                : WrapAll(file, findings.Where(one => one.Id == BareCleanup));
        return document.WithText(file.With(edits));
    }

    private static List<TextChange> WrapAll(SourceFile file, IEnumerable<Diagnostic> findings)
    {
        var edits = new List<TextChange>();
        var imports = new HashSet<TextChange>();
        foreach (var region in ByRegion(file, findings))
        {
            var work = region.Select(one => file.NodeAt(one.Location)).ToList();
            if (new CleanupWrapper(file, region.Key).Wrap(work) is { Count: > 0 } wrapped)
            {
                edits.AddRange(wrapped);
                imports.UnionWith(file.ImportFor(work[0]));
            }
        }

        return [.. imports, .. edits];
    }

    private static List<TextChange> FilterAll(SourceFile file, IEnumerable<Diagnostic> findings) =>
        [
            .. ByRegion(file, findings)
                .SelectMany(region =>
                    region.Key is not CatchClauseSyntax clause ? []
                    : region.First().Properties.ContainsKey(CatchesFailures)
                        ? CatchFilter.ByType(file, clause)
                    : CatchFilter.ByToken(file, clause)
                ),
        ];

    private static IEnumerable<IGrouping<SyntaxNode, Diagnostic>> ByRegion(
        SourceFile file,
        IEnumerable<Diagnostic> findings
    ) =>
        findings
            .OrderBy(one => one.Location.SourceSpan.Start)
            .GroupBy(one => file.NodeAt(one.AdditionalLocations[0]));
}
