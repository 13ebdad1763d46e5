using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Apps;

/// <summary>
/// <c>waverless functions</c>: lists functions with their triggers and statistics.
/// </summary>
internal static class FunctionsCommand
{
    public static Command Create() =>
        ListCommand.Create<FunctionList>(
            "functions",
            "Lists functions with their triggers, call rates and latencies",
            "waverless functions --app shop",
            "functions",
            response => FunctionTable.Of(response.Functions),
            ScopeOptions.App,
            ScopeOptions.Text
        );
}
