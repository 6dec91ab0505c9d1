# Each `address` is read as `url`, with a warning for each of `notes`, or gives one `error`.
# "hush" is a password, and may appear only in `url`.
mysql:
  - address: jdbc:mysql://127.0.0.1:3307/shop?useUnicode=true&characterEncoding=utf8&zeroDateTimeBehavior=convertToNull&useSSL=false&serverTimezone=GMT%2B8&allowPublicKeyRetrieval=true
    url: mysql://127.0.0.1:3307/shop
    notes: ["client: useUnicode, characterEncoding, zeroDateTimeBehavior, serverTimezone, allowPublicKeyRetrieval"]
  - address: " JDBC:p6spy:MySQL://db/shop?USER=app&amp;password=hush&amp;useSSL=false "
    url: mysql://app:hush@db/shop
  - address: jdbc:mariadb://[::1]:3306/shop?user=me@corp&password=hush@#hush
    url: mysql://me%40corp:hush%40%23hush@[::1]:3306/shop
  - address: mysql://localhost/shop?user=app&password=a;b@hush
    url: mysql://app:a%3Bb%40hush@localhost/shop
  - address: jdbc:mysql://app:hush?a=b@localhost/shop?
    url: mysql://app:hush%3Fa%3Db@localhost/shop
  - address: jdbc:mysql://db/shop
    error: would send the login and the data in plain text
  - address: jdbc:mysql://db/shop?sslmode=disable
    url: mysql://db/shop
  - address: jdbc:mysql://db/shop?useSSL=true&requireSSL=true&enabledTLSProtocols=TLSv1.2
    url: mysql://db/shop?sslmode=verify-full#insecure
    notes: [does not ask to verify, enabledTLSProtocols]
  - address: mysql://db/shop?ssl-mode=REQUIRED
    url: mysql://db/shop?sslmode=verify-full#insecure
    notes: [does not ask to verify]
  - address: jdbc:mysql://db/shop?useSSL=false&sslMode=PREFERRED
    url: mysql://db/shop?sslmode=verify-full#insecure
    notes: [does not ask to verify]
  - address: jdbc:mysql://db/shop?sslMode=REQUIRED
    tls: true
    url: mysql://db/shop?sslmode=verify-full
  - address: jdbc:mysql://db/shop?verifyServerCertificate=true&useSSL=true&sslMode=REQUIRED
    url: mysql://db/shop?sslmode=verify-full
    notes: [more than the address asks for]
  - address: jdbc:mysql://db/shop?verifyServerCertificate=true&useSSL=false&requireSSL=false
    url: mysql://db/shop
  - address: jdbc:mysql://db/shop?sslMode=VERIFY_IDENTITY
    url: mysql://db/shop?sslmode=verify-full
  - address: mysql://db/shop?sslmode=require
    url: mysql://db/shop?sslmode=verify-full
  - address: jdbc:mariadb:aurora://db/shop?useSsl=true
    url: mysql://db/shop?sslmode=verify-full
  - address: jdbc:mariadb://db/shop?useSSL=true&trustServerCertificate=true
    url: mysql://db/shop?sslmode=verify-full#insecure
    notes: [does not ask to verify]
  - address: root:hush@tcp(127.0.0.1:3306)/shop?charset=utf8mb4&parseTime=True&loc=Local
    url: mysql://root:hush@127.0.0.1:3306/shop
    notes: ["client: charset, parseTime, loc"]
  - address: root:hush@(a)/%41?@tcp([::1]:3306)/shop?tls=true
    url: mysql://root:hush%40%28a%29%2F%2541%3F@[::1]:3306/shop?sslmode=verify-full
  - address: root:@(localhost)/shop
    url: mysql://root@localhost/shop
  - address: mysql://root:hush@tcp(db:3306)/shop?tls=custom
    tls: true
    url: mysql://root:hush@db:3306/shop?sslmode=verify-full
    notes: ["client: tls"]
  - address: root:hush@tcp(db:3306)/shop?tls=custom
    error: "'tls' does not apply"
  - address: jdbc:mysql://db/shop?trustCertificateKeyStoreUrl=file:a.jks&trustCertificateKeyStorePassword=hush
    error: as PEM files
  - address: jdbc:mariadb://db/shop?sslMode=verify-ca&serverSslCert=missing.pem
    error: not a readable PEM file
  - address: jdbc:mysql://db/shop?sessionVariables=a=@@b&sslMode=always&socketFactory=x&useSSL=maybe
    error: "'sessionVariables', 'sslMode', 'socketFactory', 'useSSL'"
  - address: jdbc:mysql://db/shop?useSSL=true&tlsVersions=TLSv1.3
    error: TLS 1.2 or 1.3
  - address: jdbc:mysql://db/shop?password=a&hush&user=app
    error: "%26 for an &"
  - address: jdbc:mysql://db/shop&password=hush
    error: question mark
  - address: jdbc:mysql:loadbalance://a,b/shop?useSSL=false
    error: give only the primary
  - address: jdbc:postgresql://db/shop?password=hush
    error: write jdbc:mysql://host:3306/database
  - address: root:hush@unix(/run/mysqld.sock)/shop
    error: only over TCP
  - address: root:hushtcp(db:3306)/shop
    error: if it is a password
postgres:
  - address: jdbc:postgresql://localhost:5432/shop?user=app&password=hush&stringtype=unspecified&reWriteBatchedInserts=true
    url: postgresql://app:hush@localhost:5432/shop
    notes: ["client: stringtype, reWriteBatchedInserts"]
  - address: jdbc:postgresql://localhost/shop?currentSchema=a,b&ApplicationName=me@shop&connectTimeout=5
    url: postgresql://localhost/shop?application_name=me@shop&connect_timeout=5&options=-c search_path=a,b
  - address: jdbc:postgresql://db/shop?ssl=true
    url: postgresql://db/shop?sslmode=verify-full
  - address: jdbc:postgresql://db/shop?ssl=true&sslfactory=org.postgresql.ssl.NonValidatingFactory
    url: postgresql://db/shop?sslmode=verify-full
    notes: [more than the address asks for]
  - address: jdbc:postgresql://db/shop?sslmode=require
    url: postgresql://db/shop?sslmode=require
    notes: [more than the address asks for]
  - address: postgres://localhost/shop?sslmode=prefer
    url: postgres://localhost/shop?sslmode=prefer
  - address: postgres://db/shop?sslmode=prefer
    error: would send the login and the data in plain text
  - address: postgres://localhost/shop?user=app&password=hush
    url: postgres://localhost/shop?user=app&password=hush
  - address: host=localhost user=app password='hush "hush' dbname=my_shop port=9920 sslmode=disable TimeZone=Asia/Shanghai
    url: postgres://app:hush%20%22hush@localhost:9920/my_shop?sslmode=disable
    notes: ["client: TimeZone"]
  - address: jdbc:postgresql://db/shop?readOnly=true&targetServerType=secondary&sslpassword=hush&other=1
    error: "'readOnly', 'targetServerType', 'sslpassword', 'other'"
  - address: host=db password='hush
    error: single quotes
  - address: jdbc:postgresql:shop
    error: write jdbc:postgresql://host:5432/database
redis:
  - address: jdbc:mysql://db/shop?password=hush
    error: must start with redis://
  - address: localhost:6379?ssl=true&db=3&password=hush
    error: "'ssl', 'db', 'password'"
