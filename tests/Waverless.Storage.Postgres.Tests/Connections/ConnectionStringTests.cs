using CsCheck;
using Npgsql;
using Waverless.Hosting.Cluster;

namespace Waverless.Storage.Postgres.Connections;

public sealed class ConnectionStringTests
{
    [Theory]
    [InlineData(
        "postgres://app:pw@db:6543/shop",
        "Host=db;Port=6543;Username=app;Password=pw;Database=shop"
    )]
    [InlineData(" postgresql://db ", "Host=db")]
    [InlineData(
        "postgres://a%40b:p@ss%2F;'+x@[::1]:7/caf%C3%A9",
        "Host=::1;Port=7;Username=a@b;Password=\"p@ss/;'+x\";Database=café"
    )]
    [InlineData("postgres://a:1,b:2/d?target_session_attrs=read-write", "Host=a:1,b:2;Database=d")]
    [InlineData(
        "postgres:///d?host=/run/postgresql&user=me@x",
        "Host=/run/postgresql;Database=d;Username=me@x"
    )]
    [InlineData(
        "postgres://db/d?sslmode=require&channel_binding=require&pgbouncer=true",
        "Host=db;Database=d;SSL Mode=Require;Channel Binding=Require"
    )]
    [InlineData(
        "postgres://db?sslmode=verify-full&sslrootcert=ca.pem&sslcert=a&sslkey=b",
        "Host=db;SSL Mode=VerifyFull;Root Certificate=ca.pem;SSL Certificate=a;SSL Key=b"
    )]
    [InlineData("postgres://db?sslrootcert=system", "Host=db;SSL Mode=VerifyFull")]
    [InlineData(
        "postgres://db?sslrootcert=ca.pem&sslmode=require",
        "Host=db;SSL Mode=VerifyCA;Root Certificate=ca.pem"
    )]
    [InlineData(
        "postgres://db?connect_timeout=9&application_name=x&options=-c%20a%3Db&schema=s",
        "Host=db;Timeout=9;Application Name=x;Options=-c a=b;Search Path=s"
    )]
    [InlineData(
        "postgres://db?ssl=true&dbname=d&gssencmode=disable&Maximum%20Pool%20Size=9",
        "Host=db;SSL Mode=Require;Database=d;GSS Encryption Mode=Disable;Maximum Pool Size=9"
    )]
    [InlineData(
        "Server=db; User Id=app; PWD='a;b=c'; MaxPoolSize=9;",
        "Server=db;User Id=app;PWD='a;b=c';MaxPoolSize=9"
    )]
    public void Parse_returns_the_same_settings_as_the_equivalent_Npgsql_connection_string(
        string text,
        string expected
    )
    {
        var (found, wanted) = (
            ConnectionString.Parse(text),
            new NpgsqlConnectionStringBuilder(expected)
        );
        Assert.Equal(
            wanted.Keys.Order().Select(key => (key, wanted[key])),
            found.Keys.Order().Select(key => (key, found[key]))
        );
    }

    [Theory]
    [InlineData("Host=db;Password=a;s3cret=b", "name of setting 3")]
    [InlineData("Host=db;Pasword=s3cret", "Did you mean 'Password'?")]
    [InlineData("Host=db;Password=a;s3cret", "in quotes")]
    [InlineData("Host=db;Port=s3cret", "the value of 'port'")]
    [InlineData("Host=db;SSL Mode=s3cret", "the value of 'ssl mode'")]
    [InlineData("host=db user=app password=s3cret", "Separate the settings")]
    [InlineData("Host=postgres://app:s3cret@db", "a password or a URL")]
    [InlineData("Password=s3cret", "names no host")]
    [InlineData("mysql://app:s3cret@db/d?x=y", "name of setting 1")]
    [InlineData("postgres://app:12/s3cret@db/d", "%2F")]
    [InlineData("postgres://app:12?s3cret@db/d", "%3F")]
    [InlineData("postgres://app:s3cret/d", "the value of 'Port'")]
    [InlineData("postgres://app:s3cret@db/d?nonsense=1", "'nonsense'")]
    [InlineData(
        "postgres://app:s3cret@db/d?target_session_attrs=standby",
        "'target_session_attrs'"
    )]
    public void An_invalid_connection_string_is_rejected_without_revealing_the_password(
        string text,
        string hint
    )
    {
        var error = Assert
            .Throws<ClusterSetupException>(() => ConnectionString.Parse(text))
            .ToString();
        Assert.Contains(hint, error, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", error, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unescaped_password_appears_in_no_error_and_in_no_other_setting() =>
        Gen.Select(Gen.String[Gen.Char["ab1;='\"@/:?&#% "], 0, 5], Gen.Bool)
            .Seeded()
            .Sample(
                (noise, isUrl) =>
                {
                    var password = $"{noise}s3cret{noise}";
                    string shown;
                    try
                    {
                        var settings = ConnectionString.Parse(
                            isUrl
                                ? $"postgres://app:{password}@db/d"
                                : $"Host=db;Password={password};Database=d"
                        );
                        settings.Password = null;
                        shown = settings.ConnectionString;
                    }
                    catch (ClusterSetupException e)
                    {
                        shown = e.ToString();
                    }

                    Assert.DoesNotContain("s3cret", shown, StringComparison.Ordinal);
                },
                iter: 2_000
            );
}
