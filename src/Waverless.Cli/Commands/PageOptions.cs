using System.CommandLine;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Commands;

/// <summary>Options of commands that print paged lists.</summary>
internal static class PageOptions
{
    private const int LimitMax = 1_000;

    public static Option<int?> Limit { get; } = CreateLimit(LimitMax);

    public static Option<string?> After { get; } =
        new("--after")
        {
            Description = "Continue after this item. Pass the 'next' value of the previous page",
            HelpName = "NEXT",
        };

    /// <summary>Prints how to get the next page, if there is one.</summary>
    public static void NoteNext(this CommandRun run, IPage page)
    {
        if (page.Next is { } next)
        {
            run.Output.Note($"There are more items. Continue with: --after '{next}'");
        }
    }

    public static Option<int?> CreateLimit(int most)
    {
        var option = new Option<int?>("--limit")
        {
            Description = $"The maximum number of items, 1 to {most}. Default: 100",
            HelpName = "N",
        };
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int?>() is { } limit && (limit < 1 || limit > most))
            {
                result.AddError($"--limit requires a number from 1 to {most}.");
            }
        });
        return option;
    }
}
