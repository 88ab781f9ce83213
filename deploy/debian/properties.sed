# Turns the files in config/ into the package's files: data survives a reboot, and listeners without authentication are on loopback only.
s|=/tmp/kraft-combined-logs$|=/var/lib/barnabas|
# /var/lib/barnabas is a log directory, so it cannot contain the data of other processes.
s|=/tmp/|=/var/lib/barnabas-extra/|
s|^#listeners=HTTP:|listeners=HTTP:|
/^listeners=/ {
  s|://:|://localhost:|g
  i # Only this host can connect. Configure TLS or SASL before you listen on other addresses.
}
/^clientPort=/ a clientPortAddress=localhost
/^offset\.storage\.file\.filename=/ a listeners=HTTP://localhost:8083
