from alembic import op

revision, down_revision = "products", None


def upgrade():
    op.execute("CREATE TABLE products AS SELECT 'tea' AS name")
