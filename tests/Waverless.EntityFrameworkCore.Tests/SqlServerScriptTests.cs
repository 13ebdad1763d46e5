using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore;
using Waverless.EntityFrameworkCore.Support;

namespace Waverless.EntityFrameworkCore;

/// <summary>Checks the tables of AddWaverlessStorage for SQL Server, without a server.</summary>
public sealed partial class SqlServerScriptTests
{
    [Theory]
    [InlineData("Cluster", "[Id]")]
    [InlineData("Node", "[Id]")]
    [InlineData("Partition", "[Id]")]
    [InlineData("Log", "[Partition], [Position]")]
    [InlineData("Checkpoint", "[Partition], [Attempt], [Part]")]
    [InlineData("Failure", "[Ended], [Hash]")]
    public void A_table_has_its_key_and_only_the_types_that_the_node_reads(string table, string key)
    {
        using var db = new Database("sqlserver", "Server=unused").Open();
        var script = db.Database.GenerateCreateScript();

        var lines = script
            .Split($"CREATE TABLE [Waverless{table}] (")[1]
            .Split(");")[0]
            .Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal($"CONSTRAINT [PK_Waverless{table}] PRIMARY KEY ({key})", lines[^1]);
        Assert.All(lines[..^1], line => Assert.Matches(Column(), line));
    }

    [GeneratedRegex(@"^\[\w+\] (bigint|varbinary\(max\)|nvarchar\(256\)) NOT NULL,$")]
    private static partial Regex Column();
}
