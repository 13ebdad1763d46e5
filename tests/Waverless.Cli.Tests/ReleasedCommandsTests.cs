namespace Waverless.Cli;

/// <summary>
/// Released commands, options and arguments must not be removed, because scripts use them.
/// </summary>
public sealed class ReleasedCommandsTests
{
    [Fact]
    public void Released_commands_still_exist() => ReleasedList.Verify("commands.txt", Lines());

    /// <summary>Returns a line for each command, each name of an option, and each argument.</summary>
    private static IEnumerable<string> Lines() =>
        from command in CommandTreeTests.All().Prepend(CommandTree.Root)
        let path = CommandTree.PathOf(command)
        from line in (IEnumerable<string>)
            [
                path,
                .. command
                    .Options.SelectMany(option => option.Aliases.Prepend(option.Name))
                    .Select(name => $"{path} {name}"),
                .. command.Arguments.Select((_, at) => $"{path} <{at}>"),
            ]
        select line;
}
