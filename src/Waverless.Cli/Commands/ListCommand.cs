using System.CommandLine;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Commands;

/// <summary>Creates commands that print a paged list of the management API.</summary>
internal static class ListCommand
{
    /// <summary>Creates a command that requests one page of a list and prints it.</summary>
    /// <param name="name">Name of the command.</param>
    /// <param name="description">One sentence that describes the command.</param>
    /// <param name="example">Complete command line as an example.</param>
    /// <param name="path">Path of the list, relative to the management API.</param>
    /// <param name="table">Converts a response to a table.</param>
    /// <param name="filters">
    /// Filter options. Their names equal the query parameters of the API.
    /// </param>
    public static ToolCommand Create<T>(
        string name,
        string description,
        string example,
        string path,
        Func<T, TextTable> table,
        params Option<string?>[] filters
    )
        where T : IPage
    {
        var command = new ToolCommand(name, description, example);
        foreach (var filter in filters)
        {
            command.Add(filter);
        }

        command.Add(PageOptions.Limit);
        command.Add(PageOptions.After);
        return command.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of([
                    .. filters.Select(filter =>
                        (filter.Name.TrimStart('-'), (object?)run.Get(filter))
                    ),
                    ("limit", run.Get(PageOptions.Limit)),
                    ("after", run.Get(PageOptions.After)),
                ]);
                var response = await run.Node.GetAsync<T>(path, query, ct);
                run.Output.PrintResponse(response, table);
                run.NoteNext(response.Value);
            }
        );
    }
}
