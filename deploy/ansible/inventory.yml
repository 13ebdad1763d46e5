# Example. Replace the addresses, and keep the settings in a file that ansible-vault encrypts.
all:
  vars:
    app: shop # name of the service and of the published program
    archive: shop.tar.gz # output of `dotnet publish`
    port: 8080
    settings: # environment variables of the hosts
      Waverless__Postgres__ConnectionString: Host=10.0.0.5;Username=app;Password=...;Database=app
      Waverless__Http__ApiKeys__0: ... # for the dashboard, the tool and Prometheus: openssl rand -hex 32
  children:
    nodes:
      hosts:
        10.0.0.1:
        10.0.0.2:
        10.0.0.3:
    balancers:
      hosts:
        10.0.0.4:
