using System.Data.Common;
using System.Text.RegularExpressions;
using Npgsql;
using Settings = Npgsql.NpgsqlConnectionStringBuilder;

namespace Waverless.EntityFrameworkCore;

/// <summary>Finds the settings of a context's connection that the connections of functions lack.</summary>
internal static partial class ConnectionSettings
{
    // The search path of a connection string is a part of the identity, which ignores its spelling.
    private const string ListOwn = """
        SELECT name, current_setting(name, true) FROM (
            SELECT name FROM pg_settings WHERE source IN ('client', 'session')
            UNION SELECT 'role' WHERE current_setting('role') <> 'none'
            UNION SELECT unnest($1)) AS own
        WHERE name NOT IN ('application_name', 'client_encoding', 'search_path')
            AND NOT starts_with(name, 'transaction_')
        ORDER BY name
        """;

    /// <summary>Settings with several spellings, which only the server can compare.</summary>
    private static readonly string[] OfServer =
    [
        nameof(Settings.Host),
        nameof(Settings.Port),
        nameof(Settings.Database),
        nameof(Settings.Username),
        nameof(Settings.SearchPath),
        nameof(Settings.Options),
        nameof(Settings.Timezone),
        nameof(Settings.TargetSessionAttributes),
    ];

    /// <summary>Settings for sign-in, pools, sockets and diagnostics, which change no result.</summary>
    private static readonly string[] Harmless = """
        Password Passfile PersistSecurityInfo KerberosServiceName IncludeRealm RequireAuth ChannelBinding
        SslNegotiation SslCertificate SslKey SslPassword RootCertificate CheckCertificateRevocation
        TrustServerCertificate GssEncryptionMode Pooling MinPoolSize MaxPoolSize ConnectionIdleLifetime
        ConnectionPruningInterval ConnectionLifetime NoResetOnClose Multiplexing Enlist LoadBalanceHosts
        HostRecheckSeconds Timeout CancellationTimeout InternalCommandTimeout KeepAlive TcpKeepAlive
        TcpKeepAliveTime TcpKeepAliveInterval ReadBufferSize WriteBufferSize SocketReceiveBufferSize
        SocketSendBufferSize WriteCoalescingBufferThresholdBytes MaxAutoPrepare AutoPrepareMinUsages
        ServerCompatibilityMode ApplicationName LogParameters IncludeErrorDetail IncludeFailedBatchedCommand
        """.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns a text that is equal for two connection strings with equal sessions.</summary>
    public static string SessionOf(Settings settings) =>
        string.Join('\n', OfServer.Select(key => settings[key]));

    /// <summary>Returns the name of a lost setting of the driver. Null if there is none.</summary>
    public static string? FindLostInDriver(Settings own, Settings functions)
    {
        var rest = new Settings(own.ConnectionString);
        foreach (var key in Harmless.Concat(OfServer).Where(rest.ContainsKey))
        {
            rest.Remove(key);
        }

        if (own.SslMode < SslMode.Require || own.SslMode < functions.SslMode)
        {
            rest.Remove(nameof(Settings.SslMode));
        }

        return rest.Keys.FirstOrDefault(key => !Equals(own[key], functions[key]));
    }

    /// <summary>Returns the parameters of the server that an open connection has set.</summary>
    public static List<(string Name, object Value)> ReadSession(
        DbConnection connection,
        Settings settings
    )
    {
        string[] custom =
        [
            .. CustomParameter()
                .Matches(settings.Options ?? "")
                .Select(one => one.Groups[1].Value.Replace('-', '_')),
        ];
        using var command = connection.CreateCommand();
        command.CommandText = ListOwn;
        command.Parameters.Add(new NpgsqlParameter { Value = custom });
        using var rows = command.ExecuteReader();
        List<(string, object)> session = [];
        while (rows.Read())
        {
            session.Add((rows.GetString(0), rows.GetValue(1)));
        }

        return session;
    }

    /// <summary>Returns whether the connections of a data source have a parameter's value.</summary>
    public static bool Has(NpgsqlDataSource source, string name, object value)
    {
        using var command = source.CreateCommand("SELECT current_setting($1, true)");
        command.Parameters.Add(new() { Value = name });
        return value.Equals(command.ExecuteScalar());
    }

    // pg_settings omits the parameters of applications, whose names have a period.
    [GeneratedRegex(@"(?:^|\s)(?:--|-c\s*)([^\s=]+\.[^\s=]+)=")]
    private static partial Regex CustomParameter();
}
