using System.Globalization;
using MySqlConnector;

namespace Waverless.ReleaseNode.Recording;

/// <summary>A file with one statement per line. The server's package has no tool for dumps.</summary>
internal static class MariaDbDump
{
    public static void Write(string connectionString, string file)
    {
        using var connection = new MySqlConnection(connectionString);
        connection.Open();
        using var dump = File.CreateText(file);
        dump.WriteLine($"CREATE DATABASE {connection.Database}");
        dump.WriteLine($"USE {connection.Database}");
        dump.WriteLine("SET foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO'");
        foreach (var table in Query(connection, "SHOW TABLES").Select(row => row[0]))
        {
            var definition = (string)Query(connection, $"SHOW CREATE TABLE `{table}`")[0][1];
            dump.WriteLine(definition.ReplaceLineEndings(" "));
            foreach (var row in Query(connection, $"SELECT * FROM `{table}`"))
            {
                dump.WriteLine(
                    $"INSERT INTO `{table}` VALUES ({string.Join(", ", row.Select(Literal))})"
                );
            }
        }
    }

    public static void Restore(string connectionString, string file)
    {
        using var connection = new MySqlConnection($"{connectionString};Database=;Pooling=false");
        connection.Open();
        foreach (var statement in File.ReadLines(file))
        {
            Query(connection, statement);
        }
    }

    private static List<object[]> Query(MySqlConnection connection, string sql)
    {
        using var command = new MySqlCommand(sql, connection);
        using var reader = command.ExecuteReader();
        var rows = new List<object[]>();
        while (reader.Read())
        {
            rows.Add(new object[reader.FieldCount]);
            reader.GetValues(rows[^1]);
        }

        return rows;
    }

    private static string? Literal(object value) =>
        value switch
        {
            DBNull => "NULL",
            byte[] bytes => $"x'{Convert.ToHexString(bytes)}'",
            string text => $"'{MySqlHelper.EscapeString(text).Replace("\n", "\\n")}'",
            bool or int or long => Convert.ToString(value, CultureInfo.InvariantCulture),
            _ => throw new NotSupportedException($"A dump cannot contain a {value.GetType()}."),
        };
}
